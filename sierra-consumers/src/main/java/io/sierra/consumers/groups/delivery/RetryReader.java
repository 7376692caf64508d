package io.sierra.consumers.groups.delivery;

import io.sierra.cluster.Node;
import io.sierra.consumers.gaps.CompletenessGuard;
import io.sierra.consumers.gaps.SequenceRange;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FailedStream.State;
import io.sierra.consumers.groups.state.FailedStreams;
import io.sierra.consumers.groups.state.RetriedEvent;
import io.sierra.consumers.groups.state.RetryPositionFinder;
import io.sierra.consumers.groups.state.StreamRetryProgress;
import io.sierra.consumers.subscription.EventFilter;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.state.ConsumerClock;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ReaderPoolGuard;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.IntToLongFunction;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads one batch of events to redeliver to a consumer group member: the failed events that are
 * due, in {@link FailedStreams#RETRY_ORDER}, and the later events of streams whose retry has
 * succeeded. A batch has no effect until the {@link InFlightTracker} records it.
 */
public final class RetryReader {
    private static final Logger LOG = LoggerFactory.getLogger(RetryReader.class);

    /** Passed as a partition's end to exclude the partition, because no watermark reaches it. */
    public static final long UNREADABLE = Long.MAX_VALUE;

    private static final long MAX_UNREADABLE_STREAM_MILLIS = 300_000;
    private static final long UNREADABLE_PARTITION_MILLIS = 500;

    /**
     * The chosen events.
     *
     * @param skipped the progress of the streams that had no event to deliver
     * @param hasMore true if further events are due, or will be once the batch succeeds
     * @param needsRoom true if the first event can only be delivered alone
     * @param skipsExpired true if an undelivered event no longer exists
     * @param possibleGaps where the batch may pass such events, which only further reads can tell
     */
    public record Batch(
            List<RetriedEvent> events,
            List<StreamRetryProgress> skipped,
            boolean hasMore,
            boolean needsRoom,
            boolean skipsExpired,
            List<PossibleGap> possibleGaps) {
        public static final Batch EMPTY =
                new Batch(List.of(), List.of(), false, false, false, List.of());

        /** Rejects the command if the batch passes an event that the group must not miss. */
        public void requireNoGap(CompletenessGuard guard) throws IOException {
            for (PossibleGap gap : possibleGaps) {
                SequenceRange range = new SequenceRange(gap.first, gap.end);
                guard.checkRetry(gap.partitionId, StreamId.of(gap.stream), range).throwIfGap();
            }
        }

        /** Returns the number of failed events, without the later events of their streams. */
        public int failedEventCount() {
            return (int) events.stream().filter(RetriedEvent::isProbe).count();
        }
    }

    /** A half-open range of sequences in which a stream may have had undelivered events. */
    public record PossibleGap(int partitionId, String stream, long first, long end) {}

    /** Receives the chosen events. */
    public interface Sink {
        /** Returns false if the event does not fit. */
        boolean tryAdd(EventView event, boolean mustBeAlone);
    }

    /** A stream, or with an empty id a whole partition. */
    record Source(int partitionId, String stream) {}

    private record Head(int partitionId, FailedStreams all, FailedStream stream) {
        boolean isAt(@Nullable Head other) {
            return other != null && partitionId == other.partitionId && stream.equals(other.stream);
        }
    }

    private final Node node;
    private final EventReader reader;
    private final EventFilter filter;
    private final RetryQuota offer;
    private final RetryBatchBuilder batch;
    private final ConsumerClock clock;

    /** When to try each unreadable source again. Shared by the batches of a member. */
    private final Map<Source, Long> unreadable;

    /** The stream that this batch has read out of order, if any. */
    private @Nullable Head longestDue;

    RetryReader(
            Node node,
            long startMillis,
            EventFilter filter,
            RetryQuota offer,
            Sink sink,
            Map<Source, Long> unreadable,
            ConsumerClock clock) {
        this.clock = clock;
        this.node = node;
        this.reader = node.reader().since(startMillis).withoutRetries();
        this.filter = filter;
        this.offer = offer;
        this.batch = new RetryBatchBuilder(sink);
        this.unreadable = unreadable;
    }

    /**
     * Reads the batch. Call only once.
     *
     * @param ends by partition id, the position of the partition's reader
     */
    public Batch read(long maxEvents, RetryQuota.Load load, IntToLongFunction ends)
            throws ReaderPoolGuard.InArchiveException {
        unreadable.values().removeIf(millis -> millis <= offer.nowMillis());
        if (offer.hasResuming() && offer.hadProbe()) {
            long reserved = Math.min(offer.probesAt(load, /* hasPriority= */ true), maxEvents / 2);
            readStreams(headsOf(State.RESUMING), _ -> maxEvents - reserved, ends);
        }
        long resumed = batch.size();
        if (offer.startsWithLongestDue()
                && resumed < maxEvents
                && offer.probesAt(load, /* hasPriority= */ true) > 0) {
            readLongestDue(ends);
        }
        readStreams(
                headsOf(State.RETRYING, State.DELAYED),
                stream -> Math.min(maxEvents, resumed + offer.probesAt(load, stream.hasPriority())),
                ends);
        if (offer.hasResuming() && !offer.hadProbe()) {
            readStreams(headsOf(State.RESUMING), _ -> maxEvents, ends);
        }
        return batch.build();
    }

    /** Reads a batch of released events instead, which the retry window does not limit. */
    public Batch readReleased(long maxEvents, IntToLongFunction ends)
            throws ReaderPoolGuard.InArchiveException {
        unreadable.values().removeIf(millis -> millis <= offer.nowMillis());
        readStreams(headsOf(State.HELD), _ -> maxEvents, ends);
        readStreams(headsOf(State.RELEASED), _ -> maxEvents, ends);
        return batch.build();
    }

    private void readLongestDue(IntToLongFunction ends) throws ReaderPoolGuard.InArchiveException {
        Queue<Head> heads =
                new PriorityQueue<>(Comparator.comparingLong(head -> head.stream.dueMillis()));
        offer.partitions()
                .forEach((id, partition) -> {
                    if (isReadable(id, ends.applyAsLong(id))) {
                        FailedStreams streams = partition.streams();
                        enqueue(heads, id, streams, streams.mostOverdueStream(offer.nowMillis()));
                    }
                });
        Head head = heads.peek();
        if (head != null && !batch.isFull()) {
            longestDue = head;
            readStream(
                    head.partitionId,
                    head.stream,
                    ends.applyAsLong(head.partitionId),
                    /* maxEvents= */ 1);
        }
    }

    /** Returns each partition's first due stream in each of some states. */
    private Queue<Head> headsOf(State... states) {
        Queue<Head> heads =
                new PriorityQueue<>(Comparator.comparing(Head::stream, FailedStreams.RETRY_ORDER));
        offer.partitions()
                .forEach((id, partition) -> {
                    FailedStreams streams = partition.streams();
                    for (State state : states) {
                        enqueue(heads, id, streams, streams.firstDue(state, offer.nowMillis()));
                    }
                });
        return heads;
    }

    private static void enqueue(
            Queue<Head> heads, int id, FailedStreams all, @Nullable FailedStream stream) {
        if (stream != null) {
            heads.add(new Head(id, all, stream));
        }
    }

    /**
     * Reads due streams in order. {@code limits} returns the size up to which a stream may fill the
     * batch, and reading stops at the first stream that finds no room.
     */
    private void readStreams(
            Queue<Head> heads, ToLongFunction<FailedStream> limits, IntToLongFunction ends)
            throws ReaderPoolGuard.InArchiveException {
        while (!heads.isEmpty()) {
            Head head = heads.remove();
            long room = limits.applyAsLong(head.stream) - batch.size();
            if (room <= 0 || batch.isFull()) {
                batch.onRemainingWork();
                return;
            }
            int id = head.partitionId;
            long end = ends.applyAsLong(id);
            if (!isReadable(id, end)) {
                batch.onRemainingWork();
            } else {
                if (!head.isAt(longestDue)) {
                    readStream(id, head.stream, end, room);
                }
                enqueue(heads, id, head.all, head.all.nextDue(head.stream, offer.nowMillis()));
            }
        }
    }

    private void readStream(int partitionId, FailedStream stream, long end, long maxEvents)
            throws ReaderPoolGuard.InArchiveException {
        if (isUnreadable(partitionId, stream.id())) {
            batch.onRemainingWork();
            return;
        }
        long watermark = reader.watermark(partitionId);
        var finder = new RetryPositionFinder(node, reader, partitionId, stream, watermark);
        try {
            new FailedStreamReader(finder, filter, batch, end, maxEvents).read();
        } catch (ReaderPoolGuard.InArchiveException e) {
            throw e;
        } catch (IOException e) {
            markUnreadable(partitionId, stream.id(), e);
        }
    }

    private boolean isReadable(int partitionId, long end) {
        return !isUnreadable(partitionId, "") && reader.watermark(partitionId) >= end;
    }

    private boolean isUnreadable(int partitionId, String stream) {
        return !unreadable.isEmpty() && unreadable.containsKey(new Source(partitionId, stream));
    }

    private void markUnreadable(int partitionId, String stream, IOException cause) {
        if (unreadable.isEmpty()) {
            LOG.warn("cannot read stream {} for a retry: {}", stream, cause.getMessage());
        }
        // Each failed read also pauses the partition. A stream's pause therefore grows with the
        // number of unreadable streams, so that the readable streams after them get their turn.
        long pauseMillis =
                Math.min(
                        4 * UNREADABLE_PARTITION_MILLIS * (unreadable.size() + 1),
                        MAX_UNREADABLE_STREAM_MILLIS);
        unreadable.put(new Source(partitionId, stream), clock.millis() + pauseMillis);
        unreadable.put(new Source(partitionId, ""), clock.millis() + UNREADABLE_PARTITION_MILLIS);
    }
}
