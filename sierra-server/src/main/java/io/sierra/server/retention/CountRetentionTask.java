package io.sierra.server.retention;

import io.sierra.cluster.Node;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.retention.TombstoneWriter.PreparedTombstone;
import io.sierra.server.state.ConsumerClock;
import io.sierra.server.state.StreamListCursor;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ListedStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Enforces the retention policies that keep a maximum number of events per stream ({@code EVENTS}),
 * in the partitions that this node leads. Not thread-safe.
 *
 * <p>This class tails new events and keeps no state per stream. Under {@code EVENTS 1000}, a stream
 * is checked at its 1250th event, its 1500th and so on, and is then trimmed to start at version
 * 250, 500 and so on. After a change of policies or leader, one backfill pass over the stream
 * catalogue finds the streams that were already too long.
 *
 * <p>Tombstones are kept forever, so a partition cools down after receiving some. One tombstone
 * then covers everything that a busy stream received in the meantime.
 */
final class CountRetentionTask {
    /** Events to scan per partition and step, which takes a few milliseconds. */
    private static final int STEP_EVENTS = 20_000;

    /** Streams to trim per step, which bounds how far a step overshoots the tombstone limit. */
    private static final int STEP_STREAMS = 1_000;

    private static final long NOT_LED = -1;

    private final Node node;
    private final TombstoneWriter tombstoneWriter;
    private final TrimPlanner trimPlanner;
    private final ConsumerClock clock;
    private final long cooldownNanos;
    private final byte[] name = new byte[StreamId.MAX_LENGTH_BYTES];

    /** For each partition, the first sequence that has not been scanned. */
    private final long[] nextSequence;

    /** Partitions that have received tombstones since their last cooldown. */
    private final BitSet recentlyTrimmed = new BitSet();

    /** For each partition, when its latest cooldown ends. */
    private final long[] cooldownEndNanos;

    /** Partitions that are waiting for a backfill pass. */
    private final BitSet backfillPending = new BitSet();

    /** Partitions in the current backfill pass. */
    private final BitSet backfilling = new BitSet();

    private final Map<RetentionPolicy, StreamListCursor> backfillCursors = new LinkedHashMap<>();
    private PolicySet rules = PolicySet.NONE;

    CountRetentionTask(
            Node node,
            TombstoneWriter tombstoneWriter,
            TrimPlanner trimPlanner,
            Duration cooldown,
            ConsumerClock clock) {
        this.clock = clock;
        this.node = node;
        this.tombstoneWriter = tombstoneWriter;
        this.trimPlanner = trimPlanner;
        this.nextSequence = new long[node.partitioning().partitionCount()];
        this.cooldownNanos = cooldown.toNanos();
        this.cooldownEndNanos = new long[nextSequence.length];
        Arrays.fill(nextSequence, NOT_LED);
    }

    /** Trims one batch, which is retried after a failure. Returns true if more work remains. */
    boolean step(PolicySet current) throws IOException, RetentionException {
        if (!current.equals(rules)) {
            rules = current;
            Arrays.fill(nextSequence, NOT_LED);
            backfillCursors.clear();
        }
        if (rules.ofKind(RetentionPolicy.Keep.EVENTS).isEmpty()) {
            return false;
        }
        followLeaderships();
        trimPlanner.beginBatch();
        FailureCollector failures = new FailureCollector();
        boolean hasMore = false;
        long now = clock.nanoTime();
        for (int id = 0; id < nextSequence.length; id++) {
            int partitionId = id;
            if (nextSequence[id] != NOT_LED
                    && now - cooldownEndNanos[id] >= 0
                    && tombstoneWriter.hasCapacity(id)) {
                hasMore |= failures.attempt(() -> followEvents(partitionId));
            }
        }
        hasMore |= failures.attempt(this::continueBackfill);
        return hasMore || failures.throwIfAny();
    }

    private void followLeaderships() {
        for (int id = 0; id < nextSequence.length; id++) {
            if (!node.isLeader(id) || node.failureOf(id) != null) {
                nextSequence[id] = NOT_LED;
                backfillPending.clear(id);
                backfilling.clear(id);
            } else if (nextSequence[id] == NOT_LED) {
                nextSequence[id] = node.reader().watermark(id);
                cooldownEndNanos[id] = clock.nanoTime();
                backfillPending.set(id);
            }
        }
    }

    private boolean followEvents(int partitionId) throws IOException, RetentionException {
        long watermark = node.reader().watermark(partitionId);
        long first =
                node.reader().sequenceJumps(partitionId).skipForward(nextSequence[partitionId]);
        long end = Math.min(watermark, first + STEP_EVENTS);
        if (end <= nextSequence[partitionId]) {
            return false;
        }
        Map<StreamIdWithPartitionKey, RetentionPolicy> due = new LinkedHashMap<>();
        long[] scannedEnd = {end};
        var _ =
                node.reader()
                        .scanPartition(
                                partitionId,
                                nextSequence[partitionId],
                                end - 1,
                                Long.MAX_VALUE,
                                watermark,
                                event -> {
                                    if (due.size() == STEP_STREAMS) {
                                        scannedEnd[0] =
                                                Math.min(scannedEnd[0], event.partitionSequence());
                                        return false;
                                    }
                                    noteIfDue(event, due);
                                    return true;
                                });
        List<PreparedTombstone> found = new ArrayList<>();
        for (Map.Entry<StreamIdWithPartitionKey, RetentionPolicy> entry : due.entrySet()) {
            RetentionPolicy rule = entry.getValue();
            // Use the stream's current end, so that one tombstone catches up after a delay.
            long over = trimPlanner.nextVersion(entry.getKey()) - rule.count();
            long before = over - over % RetentionPolicy.excessOf(rule.count());
            addTrim(rule, entry.getKey(), before, /* minEvents= */ 1, found);
        }
        if (tombstoneWriter.write(rules, found)) {
            nextSequence[partitionId] = scannedEnd[0];
            recentlyTrimmed.set(partitionId, recentlyTrimmed.get(partitionId) || !found.isEmpty());
        }
        if (nextSequence[partitionId] == watermark && recentlyTrimmed.get(partitionId)) {
            recentlyTrimmed.clear(partitionId);
            cooldownEndNanos[partitionId] = clock.nanoTime() + cooldownNanos;
        }
        return scannedEnd[0] < watermark;
    }

    private void noteIfDue(EventView event, Map<StreamIdWithPartitionKey, RetentionPolicy> due) {
        int length = event.streamIdLengthBytes();
        event.copyStreamId(name, 0);
        RetentionPolicy rule = rules.of(name, length);
        if (rule != null && rule.keep() == RetentionPolicy.Keep.EVENTS) {
            long over = event.streamVersion() + 1 - rule.count();
            if (over > 0 && over % RetentionPolicy.excessOf(rule.count()) == 0) {
                due.put(StreamIdWithPartitionKey.of(event), rule);
            }
        }
    }

    private boolean continueBackfill() throws IOException, RetentionException {
        if (backfillCursors.isEmpty()) {
            beginBackfill();
        }
        if (backfillCursors.isEmpty()
                || !backfilling.stream().allMatch(tombstoneWriter::hasCapacity)) {
            return false;
        }
        RetentionPolicy rule = backfillCursors.keySet().iterator().next();
        StreamListCursor pages = Objects.requireNonNull(backfillCursors.get(rule));
        long excess = RetentionPolicy.excessOf(rule.count());
        List<PreparedTombstone> found = new ArrayList<>();
        for (ListedStream stream : pages.peek(STEP_STREAMS)) {
            if (stream.events() >= rule.count() + excess) {
                long before = stream.lastVersion() + 1 - rule.count();
                addTrim(rule, StreamIdWithPartitionKey.of(stream), before, excess, found);
            }
        }
        if (tombstoneWriter.write(rules, found)) {
            pages.advance();
            if (!pages.hasMore()) {
                backfillCursors.remove(rule);
            }
        }
        return true;
    }

    private void beginBackfill() {
        backfilling.clear();
        backfilling.or(backfillPending);
        backfillPending.clear();
        if (!backfilling.isEmpty()) {
            for (RetentionPolicy rule : rules.ofKind(RetentionPolicy.Keep.EVENTS)) {
                backfillCursors.put(rule, rule.streams(node, backfilling::get));
            }
        }
    }

    private void addTrim(
            RetentionPolicy rule,
            StreamIdWithPartitionKey stream,
            long before,
            long minEvents,
            List<PreparedTombstone> found)
            throws IOException, RetentionException {
        if (rules.appliesTo(rule, stream, node)) {
            trimPlanner.before(rule, stream, before, minEvents).ifPresent(found::add);
        }
    }
}
