package io.sierra.server.retention;

import io.sierra.cluster.BlockingAppend;
import io.sierra.cluster.Node;
import io.sierra.protocol.command.Command;
import io.sierra.protocol.event.Deadline;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.reply.AppendResult;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.state.StreamListCursor;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.DeadlineStreamContentKind;
import io.sierra.storage.read.ExpiryTombstoneFactory;
import io.sierra.storage.read.ListedStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * A daily task that removes the stored records of deadlines (scheduled events) that are no longer
 * pending, in the partitions that this node leads. Not thread-safe.
 *
 * <p>Records are removed by appending a tombstone, an event that records a deletion. One tombstone
 * per stream would be larger than the record that it removes, so each tombstone covers a stream
 * prefix and a range of sequences. It spares pending deadlines, ordinary streams that have the
 * prefix, and the streams that {@link RejectionReasonRetention} selects.
 */
final class DeadlineRecordCleaner {
    /** Times in task intervals: until the first pass or a retry, and between two passes. */
    private static final int FIRST_INTERVALS = 600;

    private static final int PASS_INTERVALS = 86_400;

    /** Time until a pass that has left finished records continues: the usual compaction delay. */
    private static final int CONTINUE_INTERVALS = 3_600;

    /** Tombstones per partition and pass. Until compaction, reads check each against each event. */
    private static final int MAX_TOMBSTONES = 256;

    /** Record streams to read between two pauses. */
    private static final int STEP_STREAMS = 2_000;

    private final Node node;
    private final ConsumerClock clock;
    private final long intervalNanos;
    private final TaskThrottle pause;
    private long dueNanos;

    /** {@code throttle} pauses during long work, and returns false if the task must stop. */
    DeadlineRecordCleaner(
            Node node, Duration interval, BooleanSupplier throttle, ConsumerClock clock) {
        this.clock = clock;
        this.node = node;
        this.intervalNanos = interval.toNanos();
        this.pause = new TaskThrottle(throttle);
        this.dueNanos = clock.nanoTime() + FIRST_INTERVALS * intervalNanos;
    }

    /** Runs a pass if one is due. */
    void step() throws IOException, RetentionException {
        if (clock.nanoTime() - dueNanos >= 0) {
            dueNanos = clock.nanoTime() + FIRST_INTERVALS * intervalNanos;
            int intervals = clean(clock.millis()) ? PASS_INTERVALS : CONTINUE_INTERVALS;
            dueNanos = clock.nanoTime() + intervals * intervalNanos;
        }
    }

    /** Runs a pass. Returns false if the pass has left finished records to a later one. */
    boolean clean(long nowMillis) throws IOException, RetentionException {
        boolean isComplete = true;
        FailureCollector failures = new FailureCollector();
        for (Map.Entry<Integer, FinishedDeadlineScanner> partition : find(nowMillis).entrySet()) {
            isComplete &= failures.attempt(() -> remove(partition.getKey(), partition.getValue()));
        }
        return isComplete || failures.throwIfAny();
    }

    private Map<Integer, FinishedDeadlineScanner> find(long nowMillis)
            throws IOException, RetentionException {
        long[] ends =
                StreamListCursor.watermarks(
                        node, id -> node.isLeader(id) && node.failureOf(id) == null);
        Map<Integer, FinishedDeadlineScanner> partitions = new TreeMap<>();
        RejectionReasonRetention reasons = new RejectionReasonRetention(node);
        StreamListCursor pages = new StreamListCursor(node, Deadline.PREFIX, id -> ends[id] > 0);
        while (pages.hasMore()) {
            for (ListedStream records : pages.next(STEP_STREAMS)) {
                long end = ends[records.partitionId()];
                FinishedDeadlineScanner finished =
                        partitions.computeIfAbsent(
                                records.partitionId(),
                                id -> new FinishedDeadlineScanner(node.reader(), id, end, pause));
                if (isOrdinary(records, end) || reasons.contains(records, end, nowMillis)) {
                    finished.keep(records.streamId());
                } else {
                    finished.add(records);
                }
            }
            pause.orStop();
        }
        return partitions;
    }

    private boolean isOrdinary(ListedStream stream, long watermark) throws IOException {
        return DeadlineStreamContentKind.of(
                        node.reader(), stream.streamId(), stream.partitionKey(), watermark)
                == DeadlineStreamContentKind.ORDINARY_EVENTS;
    }

    /** Returns false if finished records may remain in the partition. */
    private boolean remove(int partitionId, FinishedDeadlineScanner finished)
            throws IOException, RetentionException {
        List<DeadlineTombstonePlanner.Planned> plan = finished.plan(MAX_TOMBSTONES);
        for (DeadlineTombstonePlanner.Planned next : plan) {
            if (node.storeStatus().hasTooManyTombstones(partitionId)) {
                return false;
            }
            NewEvent tombstone =
                    ExpiryTombstoneFactory.createPrefixExpiry(
                            partitionId, Deadline.PREFIX, next.except(), next.first(), next.end());
            if (BlockingAppend.append(
                            node,
                            new Command.Append(Tombstone.partitionKeyOf(partitionId), tombstone))
                    instanceof AppendResult.Refused(Failure failure)) {
                throw new RetentionException(failure);
            }
        }
        return plan.size() < MAX_TOMBSTONES;
    }
}
