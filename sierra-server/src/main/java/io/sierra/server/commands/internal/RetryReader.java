package io.sierra.server.commands.internal;

import static io.sierra.storage.read.internal.EventViews.partitionKeyOf;
import static io.sierra.storage.read.internal.EventViews.streamIdOf;

import io.sierra.cluster.Node;
import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.groups.internal.FailedStream;
import io.sierra.server.groups.internal.FailedStream.State;
import io.sierra.server.groups.internal.FailedStreams;
import io.sierra.server.groups.internal.RetriedEvent;
import io.sierra.server.groups.internal.StreamProgress;
import io.sierra.server.internal.ConsumerClock;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.SharedThreads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.IntToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Chooses one batch of a member's retries through the stream index: the failed events, in the order
 * in which they became due, and the later events of the streams that have resumed. A batch has no
 * effect until the {@link InFlightTracker} records it.
 */
public final class RetryReader {
    private static final Logger LOG = LoggerFactory.getLogger(RetryReader.class);

    /** The end of a partition to leave out. No watermark reaches this value. */
    public static final long UNREADABLE = Long.MAX_VALUE;

    /** Bound the time that a batch takes, and the size of its token. */
    private static final int MAX_SKIPPED_EVENTS = 10_000;

    private static final int MAX_EMPTY_STREAMS = 500;

    private static final long MAX_UNREADABLE_STREAM_MILLIS = 300_000;
    private static final long UNREADABLE_PARTITION_MILLIS = 500;

    /**
     * The chosen events.
     *
     * @param skipped the progress of the streams that had no event to deliver
     * @param hasMore true if further events are due, or will be once the batch succeeds
     * @param needsRoom true if the first event can only be delivered alone
     * @param skipsExpired true if an undelivered event no longer exists
     */
    public record Batch(
            List<RetriedEvent> events,
            List<StreamProgress> skipped,
            boolean hasMore,
            boolean needsRoom,
            boolean skipsExpired) {
        public static final Batch EMPTY = new Batch(List.of(), List.of(), false, false, false);
    }

    /** Receives the chosen events. */
    public interface Sink {
        /** Returns false if the event does not fit. */
        boolean tryAdd(EventView event, boolean mustBeAlone);
    }

    /** A stream, or with an empty id a whole partition. */
    record Source(int partitionId, String stream) {}

    private record Head(int partitionId, FailedStreams all, FailedStream stream) {}

    private final Node node;
    private final EventReader reader;
    private final EventFilter filter;
    private final RetryOffer offer;
    private final Sink sink;
    private final ConsumerClock clock;

    /** When to try each unreadable source again. Shared by the batches of a member. */
    private final Map<Source, Long> unreadable;

    private final List<RetriedEvent> events = new ArrayList<>();
    private final List<StreamProgress> skipped = new ArrayList<>();
    private int skippedEvents;
    private boolean isClosed;
    private boolean hasMore;
    private boolean skipsExpired;

    RetryReader(
            Node node,
            EventFilter filter,
            RetryOffer offer,
            Sink sink,
            Map<Source, Long> unreadable,
            ConsumerClock clock) {
        this.clock = clock;
        this.node = node;
        this.reader = node.reader().withoutRetries();
        this.filter = filter;
        this.offer = offer;
        this.sink = sink;
        this.unreadable = unreadable;
    }

    /**
     * Reads the batch. Call only once.
     *
     * @param ends by partition id, the position of the partition's reader
     */
    public Batch read(long maxEvents, int probes, IntToLongFunction ends)
            throws SharedThreads.InArchiveException {
        unreadable.values().removeIf(millis -> millis <= offer.nowMillis());
        if (offer.hasResuming() && offer.hadProbe()) {
            read(State.RESUMING, maxEvents - Math.min(probes, maxEvents / 2), ends);
        }
        long limit = Math.min(maxEvents, (long) events.size() + probes);
        read(State.RETRYING, limit, ends);
        read(State.DELAYED, limit, ends);
        if (offer.hasResuming() && !offer.hadProbe()) {
            read(State.RESUMING, maxEvents, ends);
        }
        return new Batch(events, skipped, hasMore, isClosed && events.isEmpty(), skipsExpired);
    }

    /** Reads a batch of released events instead, which the retry window does not limit. */
    public Batch readReleased(long maxEvents, IntToLongFunction ends)
            throws SharedThreads.InArchiveException {
        unreadable.values().removeIf(millis -> millis <= offer.nowMillis());
        read(State.RELEASED, maxEvents, ends);
        return new Batch(events, skipped, hasMore, /* needsRoom= */ false, skipsExpired);
    }

    private void read(State state, long limit, IntToLongFunction ends)
            throws SharedThreads.InArchiveException {
        Queue<Head> heads =
                new PriorityQueue<>(Comparator.comparing(Head::stream, FailedStreams.QUEUE_ORDER));
        offer.partitions()
                .forEach((id, partition) ->
                        enqueue(
                                heads,
                                id,
                                partition.streams(),
                                partition.streams().firstDue(state, offer.nowMillis())));
        while (!heads.isEmpty()
                && !isClosed
                && events.size() < limit
                && skippedEvents < MAX_SKIPPED_EVENTS
                && skipped.size() < MAX_EMPTY_STREAMS) {
            Head head = heads.remove();
            int id = head.partitionId;
            if (isUnreadable(id, "") || reader.watermark(id) < ends.applyAsLong(id)) {
                hasMore = true;
                continue;
            }
            if (isUnreadable(id, head.stream.id())) {
                hasMore = true;
            } else {
                new StreamScan(
                                id,
                                head.stream,
                                ends.applyAsLong(id),
                                state.isCatchingUp() ? limit : events.size() + 1L)
                        .run();
            }
            enqueue(heads, id, head.all, head.all.nextDue(head.stream, offer.nowMillis()));
        }
        hasMore |= !heads.isEmpty();
    }

    private static void enqueue(
            Queue<Head> heads, int id, FailedStreams all, @Nullable FailedStream stream) {
        if (stream != null) {
            heads.add(new Head(id, all, stream));
        }
    }

    private boolean isUnreadable(int partitionId, String stream) {
        return !unreadable.isEmpty() && unreadable.containsKey(new Source(partitionId, stream));
    }

    /** Reads one stream from its cursor. */
    private final class StreamScan {
        private final int partitionId;
        private final FailedStream stream;
        private final StreamId id;
        private final long end;
        private final long limit;
        private final long watermark;

        /** The cursor after the chosen events. */
        private long next;

        private long version;
        private boolean hasFound;
        private boolean isVersionExact;
        private boolean hasStopped;

        StreamScan(int partitionId, FailedStream stream, long end, long limit) {
            this.partitionId = partitionId;
            this.stream = stream;
            this.id = StreamId.of(stream.id());
            this.end = end;
            this.limit = limit;
            this.watermark = reader.watermark(partitionId);
            this.next = stream.sequence();
            this.version = stream.version();
        }

        void run() throws SharedThreads.InArchiveException {
            int before = events.size();
            try {
                scan();
                next = hasStopped ? next : end;
                skipsExpired |=
                        !hasFound
                                && !hasStopped
                                && !stream.state().isCatchingUp()
                                && stream.sequence() < end;
            } catch (SharedThreads.InArchiveException e) {
                throw e;
            } catch (IOException e) {
                if (unreadable.isEmpty()) {
                    LOG.warn("cannot read stream {} for a retry: {}", id, e.getMessage());
                }
                // The more streams are unreadable, the longer it takes to reach the streams behind
                // them.
                long pauseMillis =
                        Math.min(
                                4 * UNREADABLE_PARTITION_MILLIS * (unreadable.size() + 1),
                                MAX_UNREADABLE_STREAM_MILLIS);
                unreadable.put(new Source(partitionId, stream.id()), clock.millis() + pauseMillis);
                unreadable.put(
                        new Source(partitionId, ""), clock.millis() + UNREADABLE_PARTITION_MILLIS);
            }
            hasMore |= next < end;
            StreamProgress progress = StreamProgress.of(partitionId, stream, next, version);
            if (events.size() > before) {
                events.add(events.removeLast().with(progress));
            } else if (next > stream.sequence()
                    || version > stream.version()
                    || (next >= end && !stream.state().isWaiting())) {
                skipped.add(progress);
            }
        }

        private void scan() throws IOException {
            PartitionKey usual = node.keyRule().keyOf(id);
            if (node.partitioning().partitionOf(usual) == partitionId) {
                scan(usual);
                if (hasFound || reader.streamVersion(id, usual, watermark) >= 0) {
                    return;
                }
            }
            PartitionKey chosen = findKey();
            if (chosen != null) {
                scan(chosen);
            }
        }

        /** Finds a key that a client has chosen. An event is next to the cursor, unless trimmed. */
        private @Nullable PartitionKey findKey() throws IOException {
            List<PartitionKey> found = new ArrayList<>();
            long from = Math.max(0, next - 1);
            while (found.isEmpty() && !hasStopped && from != ScanRange.NO_MORE && from < end) {
                from =
                        reader.scanPartition(
                                partitionId,
                                ScanRange.ascending(from, end - 1),
                                Math.max(2, next - stream.sequence()),
                                watermark,
                                event -> {
                                    if (streamIdOf(event).equals(id)) {
                                        found.add(partitionKeyOf(event));
                                        return false;
                                    }
                                    return skip(event);
                                });
            }
            return found.isEmpty() ? null : found.getFirst();
        }

        private void scan(PartitionKey key) throws IOException {
            isVersionExact = version == 0;
            scanForward(key);
            if (!isVersionExact) {
                // After an accepted loss, new events may reuse the versions before the cursor's.
                long last = version - 1;
                while (last >= 0 && last != ScanRange.NO_MORE && !isVersionExact) {
                    last =
                            reader.scanStream(
                                    id,
                                    key,
                                    new ScanRange(0, last, /* isBackwards= */ true),
                                    /* count= */ 1,
                                    watermark,
                                    this::onEarlierEvent);
                }
                isVersionExact = true;
                hasStopped = false;
                scanForward(key);
            }
        }

        private boolean onEarlierEvent(EventView event) {
            isVersionExact = event.partitionSequence() < stream.sequence();
            version = isVersionExact ? version : event.streamVersion();
            return true;
        }

        private void scanForward(PartitionKey key) throws IOException {
            long from = version;
            while (!hasStopped && from != ScanRange.NO_MORE) {
                long count = limit - events.size() + 1 + Math.abs(version - stream.version());
                from =
                        reader.scanStream(
                                id,
                                key,
                                ScanRange.ascending(from, Long.MAX_VALUE),
                                count,
                                watermark,
                                this::onEvent);
            }
        }

        private boolean onEvent(EventView event) {
            long sequence = event.partitionSequence();
            isVersionExact |= sequence <= stream.sequence();
            if (!isVersionExact) {
                hasStopped = true;
                return false;
            }
            hasFound = true;
            skipsExpired |= event.streamVersion() > version;
            version = event.streamVersion();
            if (sequence < Math.min(end, stream.sequence())
                    || (sequence < end && !filter.matches(event))) {
                version++;
                return skip(event);
            }
            next = Math.min(sequence, end);
            boolean isSuspect = sequence < stream.attempts().suspectsEnd();
            hasStopped = sequence >= end || events.size() >= limit || isClosed;
            if (!hasStopped) {
                hasStopped = (isSuspect && !events.isEmpty()) || !sink.tryAdd(event, isSuspect);
                isClosed = hasStopped || isSuspect;
            }
            if (!hasStopped) {
                StreamProgress progress = StreamProgress.of(partitionId, stream, ++next, ++version);
                events.add(
                        new RetriedEvent(
                                sequence,
                                event.streamVersion(),
                                progress,
                                !stream.state().isCatchingUp(),
                                isSuspect));
            }
            return !hasStopped;
        }

        private boolean skip(EventView event) {
            next = Math.max(next, event.partitionSequence() + 1);
            hasStopped = ++skippedEvents >= MAX_SKIPPED_EVENTS;
            return !hasStopped;
        }
    }
}
