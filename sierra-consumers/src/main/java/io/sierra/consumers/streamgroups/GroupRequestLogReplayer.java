package io.sierra.consumers.streamgroups;

import io.sierra.consumers.streamgroups.GroupRequestLog.Event;
import io.sierra.consumers.streamgroups.StreamGroupMemoryBudget.Purpose;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rebuilds the state of a stream's consumer groups on this node, by replaying the stored log of
 * their reads, acknowledgements and other requests into a {@link GroupStateMachine}. A replayer
 * that has thrown {@link StateMemoryExceededException} must be discarded. Not thread-safe.
 */
final class GroupRequestLogReplayer {
    private static final Logger LOG = LoggerFactory.getLogger(GroupRequestLogReplayer.class);

    /** Approximate disk space of an event, excluding its payload. */
    private static final int EVENT_BYTES = 200;

    /** Number of recent transactions whose acknowledgement counts are kept for their replies. */
    private static final int MAX_REMEMBERED_ACKS = 4096;

    private final String name;
    private final GroupRequestLog log;
    private final GroupMemoryReservation memory;
    private final SequencedMap<Long, Long> acknowledgedByVersion = new LinkedHashMap<>();
    private GroupStateMachine lists = new GroupStateMachine();

    /** The first log version that has not been applied. */
    private long position;

    private long snapshotEnd;
    private long snapshotBytes;
    private long bytesSinceSnapshot;

    /** The largest size of the state since the last snapshot, which a reload has to hold. */
    private long peakBytes;

    private long snapshotMismatches;

    /** Creates a replayer at the start of the log; {@code name} appears in messages. */
    GroupRequestLogReplayer(String name, GroupRequestLog log, GroupMemoryReservation memory) {
        this.name = name;
        this.log = log;
        this.memory = memory;
    }

    GroupStateMachine lists() {
        return lists;
    }

    long sizeBytes() {
        return lists.sizeBytes()
                + (acknowledgedByVersion.size() * GroupHeapEstimator.ACKNOWLEDGEMENT_BYTES);
    }

    long position() {
        return position;
    }

    long snapshotMismatches() {
        return snapshotMismatches;
    }

    /** Returns how many entries the transaction at a version acknowledged; null if unknown. */
    @Nullable Long acknowledgedAt(long version) {
        return acknowledgedByVersion.get(version);
    }

    /** Applies all events that are readable on this node. */
    void catchUp() throws IOException {
        if (position == 0 && log.endVersion() > 0) {
            skipToSnapshot();
        }
        readUpTo(log.endVersion());
    }

    /**
     * Applies the log up to and including an event that this node has appended.
     *
     * @return the outcomes of the event's requests; null if the log has since been trimmed past it
     */
    @Nullable List<GroupRequestResult> applyOwn(
            long version, GroupRequestBatch own, int payloadBytes) throws IOException {
        readUpTo(version);
        return position == version ? apply(own, payloadBytes) : null;
    }

    private void readUpTo(long end) throws IOException {
        while (position < end) {
            if (end > log.endVersion()) {
                throw new IOException(
                        "the latest events of " + name + " have not reached this node yet");
            }
            List<Event> events = log.read(position, end);
            long first = events.isEmpty() ? end : events.getFirst().version();
            if (first > position) {
                skipGap(first);
                continue;
            }
            for (Event event : events) {
                if (event.version() == position) {
                    apply(event);
                }
            }
        }
    }

    private void skipGap(long gapEnd) throws IOException {
        log.refreshFromLeader(); // the snapshot that allowed the trim may be very recent
        if (skipToSnapshot()) {
            return;
        }
        if (log.read(0, gapEnd).isEmpty()) {
            // A log is trimmed without a snapshot only after all of its groups were deleted.
            lists = new GroupStateMachine();
            snapshotEnd = gapEnd;
            peakBytes = 0;
        } else {
            LOG.warn(
                    "versions {} to {} of {} are missing: the consumer group changes in those"
                            + " events are skipped",
                    position,
                    gapEnd - 1,
                    name);
        }
        position = gapEnd;
    }

    /** Jumps to the snapshot that covers most of the log; returns false if none is ahead. */
    private boolean skipToSnapshot() throws IOException {
        long before = position;
        // The last snapshot may not cover the most, because its node may have lagged.
        Event event = log.lastSnapshot(position, log.endVersion());
        while (event != null) {
            StreamGroupsState snapshot = decode(event, memory::require);
            if (snapshot != null && snapshot.end() > position) {
                lists = snapshot.lists();
                position = snapshot.end();
                snapshotEnd = position;
                peakBytes = lists.sizeBytes();
            }
            event = log.lastSnapshot(position, event.version());
        }
        return position > before;
    }

    static @Nullable StreamGroupsState decode(Event event, LongConsumer reserve)
            throws IOException {
        StreamGroupsState snapshot = StreamGroupsState.decode(event.payload(), reserve);
        // An import may have renumbered the events with lower versions.
        return snapshot == null || snapshot.end() <= event.version()
                ? snapshot
                : new StreamGroupsState(event.version(), snapshot.lists());
    }

    private void apply(Event event) throws IOException {
        GroupRequestBatch requests =
                event.isSnapshot() ? null : GroupRequestBatch.decode(event.payload());
        if (requests != null) {
            var _ = apply(requests, event.payload().length);
            return;
        }
        if (event.isSnapshot()) {
            onSnapshot(event);
        }
        position++;
    }

    private List<GroupRequestResult> apply(GroupRequestBatch requests, int payloadBytes) {
        List<GroupRequestResult> outcomes = lists.apply(position, requests, memory::require);
        peakBytes = Math.max(peakBytes, lists.sizeBytes());
        if (requests.millis() == GroupRequestBatch.IN_TRANSACTION && !outcomes.isEmpty()) {
            acknowledgedByVersion.put(position, outcomes.getFirst().count());
            if (acknowledgedByVersion.size() > MAX_REMEMBERED_ACKS) {
                acknowledgedByVersion.pollFirstEntry();
            }
        }
        bytesSinceSnapshot += EVENT_BYTES + payloadBytes;
        position++;
        return outcomes;
    }

    private void onSnapshot(Event event) throws IOException {
        snapshotBytes = event.payload().length;
        bytesSinceSnapshot = 0;
        peakBytes = lists.sizeBytes();
        try {
            verify(event);
        } catch (StateMemoryExceededException _) {
            LOG.debug("no memory to verify the snapshot at version {} of {}", position, name);
        }
    }

    /** Reserves memory for a second copy of the state, if that needs no eviction. */
    private void reserveCopy(long bytes) {
        if (bytes > 0 && !memory.tryReserve(lists.sizeBytes() + bytes, Purpose.OBSERVE)) {
            throw memory.cannotAdd("a copy of the consumer groups");
        }
    }

    /**
     * Verifies this node's state against the state that a replay from this snapshot produces. The
     * snapshot wins, which is how an empty snapshot deletes all groups.
     */
    private void verify(Event event) throws IOException {
        StreamGroupsState snapshot = decode(event, this::reserveCopy);
        if (snapshot == null) {
            return;
        }
        if (snapshot.end() <= snapshotEnd) {
            return;
        }
        snapshotEnd = snapshot.end();
        GroupStateMachine fromSnapshot = snapshot.lists();
        if (replay(fromSnapshot, snapshot.end())
                && new StreamGroupsState(position, fromSnapshot).digest() != digest()) {
            if (!fromSnapshot.groups().isEmpty()) {
                LOG.error(
                        "the snapshot at version {} of {} differs from the groups in this node's"
                                + " memory; continuing from the snapshot",
                        position,
                        name);
            }
            snapshotMismatches++;
            lists = fromSnapshot;
        }
    }

    /** Replays the log from {@code first} into {@code other}; false if events are missing. */
    private boolean replay(GroupStateMachine other, long first) throws IOException {
        long next = first;
        while (next < position) {
            List<Event> events = log.read(next, position);
            if (events.isEmpty() || events.getLast().version() != next + events.size() - 1) {
                return false;
            }
            for (Event event : events) {
                GroupRequestBatch requests =
                        event.isSnapshot() ? null : GroupRequestBatch.decode(event.payload());
                if (requests != null) {
                    var _ = other.apply(event.version(), requests, this::reserveCopy);
                }
            }
            next += events.size();
        }
        return true;
    }

    long digest() {
        return new StreamGroupsState(position, lists).digest();
    }

    /**
     * Returns true if the log has grown by the last snapshot's size and by {@code minBytes}, or if
     * large state has shrunk to half its size.
     */
    boolean needsSnapshot(long minBytes) {
        return bytesSinceSnapshot >= Math.max(minBytes, snapshotBytes)
                || memory.isLarge(peakBytes - (2 * lists.sizeBytes()));
    }

    /** Encodes a snapshot. Resets {@link #needsSnapshot}, even if it is never stored. */
    byte[] takeSnapshot() {
        byte[] payload = new StreamGroupsState(position, lists).encode();
        snapshotBytes = payload.length;
        bytesSinceSnapshot = 0;
        peakBytes = lists.sizeBytes();
        return payload;
    }
}
