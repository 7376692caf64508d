package io.sierra.consumers.groups;

import static io.sierra.storage.read.EventFieldCopier.metadataOf;
import static io.sierra.storage.read.EventFieldCopier.payloadOf;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.Node;
import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.Rejection;
import io.sierra.consumers.groups.state.UnacknowledgedEvents;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.event.RejectionReasonRecord;
import io.sierra.protocol.event.StreamCheck;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.FirstEventReader;
import io.sierra.storage.read.ScanRange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the error texts that a consumer gives for the events that it rejects in one request,
 * before the group's state refers to them. A rejection whose reason cannot be stored still applies,
 * so that the other streams continue.
 */
final class RejectionReasonWriter {
    private static final Logger LOG = LoggerFactory.getLogger(RejectionReasonWriter.class);
    private static final int MAX_ATTEMPTS = 5;

    /**
     * The age up to which a record is reused even if the group does not refer to it. The cleanup
     * keeps an unreferenced record for an hour, so this age must be well below an hour.
     */
    private static final long REUSE_MILLIS = TimeUnit.MINUTES.toMillis(15);

    /**
     * After this many changes of an event's reason, a new reason is stored only if the number of
     * earlier deliveries is a power of two, such as 16 or 32. The reason of a {@code PARK} is
     * exempt.
     */
    private static final int MAX_REVISIONS = 8;

    /** Reading one record takes time in proportion to the size of the record's transaction. */
    private static final int MAX_TRANSACTION_RECORDS = 16;

    /** Keeps a large page from overflowing the queues of the writers. */
    private static final int MAX_CONCURRENT_APPENDS = 128;

    private final Node node;
    private final @Nullable ConsumerGroup group;
    private final EventReader reader;
    private final long nowMillis;
    private final Map<RejectedEvent, RejectedEvent> stored = new HashMap<>();

    /** One transaction's new records, in the order of their events. */
    private record Batch(int partitionId, List<RejectedEvent> events, Command.AppendMany append) {}

    private RejectionReasonWriter(
            Node node, long startMillis, @Nullable ConsumerGroup group, long nowMillis) {
        this.group = group;
        this.nowMillis = nowMillis;
        this.node = node;
        this.reader = node.reader().since(startMillis).withoutRetries();
    }

    /** Returns the rejections with the sequences of their reasons, given a recent state. Blocks. */
    static List<RejectedEvent> store(
            List<RejectedEvent> events,
            Node node,
            long startMillis,
            @Nullable ConsumerGroup group,
            long nowMillis) {
        RejectionReasonWriter writer =
                new RejectionReasonWriter(node, startMillis, group, nowMillis);
        Map<Integer, List<RejectedEvent>> open =
                events.stream()
                        .filter(each -> each.event() != null && !each.request().isRelease())
                        .collect(Collectors.groupingBy(each -> each.request().partitionId()));
        for (int attempt = 1; !open.isEmpty(); attempt++) {
            open = writer.append(open, attempt);
        }
        return events.stream().map(each -> writer.stored.getOrDefault(each, each)).toList();
    }

    /** Returns the events of the partitions in which a new tombstone requires another attempt. */
    private Map<Integer, List<RejectedEvent>> append(
            Map<Integer, List<RejectedEvent>> partitions, int attempt) {
        List<Batch> batches = new ArrayList<>();
        partitions.forEach((id, events) -> {
            try {
                if (attempt > 1) {
                    GroupStateStream.awaitLatest(node, id);
                }
                for (List<RejectedEvent> part : split(events, MAX_TRANSACTION_RECORDS)) {
                    prepare(id, part).ifPresent(batches::add);
                }
            } catch (GroupException | IOException e) {
                logFailure(id, e);
            }
        });
        Map<Integer, List<RejectedEvent>> open = new HashMap<>();
        Iterator<AppendResult> results = submit(batches).iterator();
        for (Batch batch : batches) {
            switch (results.next()) {
                case AppendResult.Appended appended -> {
                    long sequence = appended.firstPartitionSequence();
                    for (RejectedEvent event : batch.events) {
                        stored.put(event, event.withReasonAt(sequence++));
                    }
                }
                case AppendResult.Refused(Failure.WrongExpectedVersion _)
                        when attempt < MAX_ATTEMPTS ->
                        open.computeIfAbsent(batch.partitionId, _ -> new ArrayList<>())
                                .addAll(batch.events);
                case AppendResult.Refused(Failure failure) ->
                        logFailure(batch.partitionId, new GroupException(failure));
            }
        }
        return open;
    }

    private List<AppendResult> submit(List<Batch> batches) {
        List<AppendResult> results = new ArrayList<>();
        for (List<Batch> part : split(batches, MAX_CONCURRENT_APPENDS)) {
            results.addAll(
                    BlockingAppend.appendAll(node, part.stream().map(Batch::append).toList()));
        }
        return results;
    }

    private static <T> List<List<T>> split(List<T> items, int maxSize) {
        return items.stream().gather(Gatherers.windowFixed(maxSize)).toList();
    }

    /**
     * Prepares the append of the new reasons. The append expects the current version of the
     * partition's tombstone stream, so it fails after any new tombstone. A reason is therefore
     * never stored after its event has been erased.
     */
    private Optional<Batch> prepare(int id, List<RejectedEvent> events) throws IOException {
        long end = reader.watermark(id);
        long tombstone = reader.streamVersion(Tombstone.STREAM, Tombstone.partitionKeyOf(id), end);
        List<RejectedEvent> added = new ArrayList<>();
        List<NewEvent> records = new ArrayList<>();
        for (RejectedEvent rejected : events) {
            UnacknowledgedEvents.Event event = rejected.event();
            FailedStream.Attempts attempts = attemptsOf(event);
            FailedStream.Reason known = attempts.reason();
            if (known != null
                    && known.revision() >= MAX_REVISIONS
                    && Integer.bitCount(attempts.deliveryCount()) > 1
                    && rejected.request().delayMillis() != Rejection.PARK) {
                stored.put(rejected, rejected.withReasonAt(known.sequence()));
            } else if (event != null
                    && FirstEventReader.hasUnerasedEvent(reader, id, event.sequence(), end)) {
                StreamId stream = StreamId.of(event.stream());
                var reason =
                        new RejectionReasonRecord(event.version(), rejected.request().reason());
                Optional<Long> earlier = findEqual(reason, known, stream, id, end);
                if (earlier.isPresent()) {
                    stored.put(rejected, rejected.withReasonAt(earlier.get()));
                } else {
                    added.add(rejected);
                    records.add(reason.toEvent(stream));
                }
            }
        }
        if (records.isEmpty()) {
            return Optional.empty();
        }
        var expected = tombstone < 0 ? ExpectedVersion.empty() : ExpectedVersion.at(tombstone);
        var checks = List.of(new StreamCheck(Tombstone.STREAM, expected, /* eventsBefore= */ 0));
        return Optional.of(
                new Batch(
                        id,
                        added,
                        new Command.AppendMany(RejectionReasonRecord.keyOf(id), records, checks)));
    }

    private FailedStream.Attempts attemptsOf(UnacknowledgedEvents.@Nullable Event event) {
        if (group == null || event == null) {
            return FailedStream.Attempts.NONE;
        }
        return group.partitions().get(event.partitionId()).attemptsOf(event);
    }

    /** Finds an equal record, so that the retries during an outage do not each store a copy. */
    private Optional<Long> findEqual(
            RejectionReasonRecord reason,
            FailedStream.@Nullable Reason known,
            StreamId stream,
            int id,
            long end)
            throws IOException {
        long oldestNanos = TimeUnit.MILLISECONDS.toNanos(nowMillis - REUSE_MILLIS);
        return FirstEventReader.readFromStream(
                reader,
                RejectionReasonRecord.streamOf(stream),
                RejectionReasonRecord.keyOf(id),
                new ScanRange(0, Long.MAX_VALUE, /* isBackwards= */ true),
                end,
                last ->
                        (last.timestampNanos() > oldestNanos
                                                || (known != null
                                                        && known.sequence()
                                                                == last.partitionSequence()))
                                        && reason.equals(
                                                RejectionReasonRecord.parse(
                                                        payloadOf(last), metadataOf(last)))
                                ? last.partitionSequence()
                                : null);
    }

    private static void logFailure(int partitionId, Exception cause) {
        LOG.debug("partition {}: cannot store the reason for a rejection", partitionId, cause);
    }
}
