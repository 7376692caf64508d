package io.sierra.consumers.groups;

import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.GroupMember;
import io.sierra.consumers.groups.state.PollingGroupMember;
import io.sierra.server.state.StateMemoryBudget;
import io.sierra.storage.resources.HeapBudgetPlan;

/**
 * Estimates the heap that one consumer group uses on this node, charges it to the {@link
 * StateMemoryBudget}, and derives how many failed streams the group may track. A member counts
 * until its departure is stored, which can be long after its connection has closed. Confined to the
 * group's thread.
 */
final class GroupMemoryTracker {
    /** The group's thread, or the thread of a pending join, with its stack. */
    private static final int THREAD_BYTES = 8 << 10;

    /** A partition's checkpoint, and its source and progress in the member that reads it. */
    private static final int PARTITION_BYTES = 1 << 10;

    private static final int MEMBER_BYTES = 4 << 10;

    /** An event name is held as bytes, as a string and in a hash table. */
    private static final int NAME_BYTES = 128;

    private static final int NAME_COPIES = 3;

    /** The size of a loaded state as a multiple of its stored length. */
    private static final int STATE_FACTOR = 2;

    /** Gives a group a quarter of the budget: about 105,000 streams by default. */
    private static final int BUDGET_BYTES_PER_STREAM = 4 * FailedStream.HEAP_BYTES;

    /**
     * The least room above the limit for the rejections of events in flight. This minimum matters
     * only for a low limit, which results from a small heap.
     */
    private static final int MIN_HEADROOM_STREAMS = 400;

    /**
     * Divides the limit of failed streams while more than three quarters of the budget are used.
     * For example, a limit of 105,000 falls to about 3,300, so only large groups become full.
     */
    private static final int SCARCE_DIVISOR = 32;

    private final StateMemoryBudget budget;
    private final int partitions;
    private long heldBytes;

    GroupMemoryTracker(StateMemoryBudget budget, int partitions) {
        this.budget = budget;
        this.partitions = partitions;
    }

    /** Returns the memory of a group, excluding its members and its stored state. */
    static long groupBytes(int partitions) {
        return THREAD_BYTES + (long) PARTITION_BYTES * partitions;
    }

    static long memberBytes(GroupMember member) {
        long bytes =
                (long) MEMBER_BYTES
                        + member.name().length()
                        + (long) NAME_COPIES * member.filter().streamPrefix().length();
        if (member instanceof PollingGroupMember named) {
            bytes += named.extraMemoryBytes();
        }
        for (String name : member.filter().names()) {
            bytes += NAME_BYTES + (long) NAME_COPIES * name.length();
        }
        return bytes;
    }

    /** Records the group's current size. Never fails, because joins are checked beforehand. */
    void update(long memberBytes, StoredGroup stored) {
        long stateBytes =
                (long) STATE_FACTOR * stored.textBytes()
                        + (long) FailedStream.HEAP_BYTES * stored.failedCount();
        hold(groupBytes(partitions) + memberBytes + stateBytes);
    }

    /**
     * Returns true if a group has so many failed streams that it must deliver only retries. The
     * limit falls when the budget runs low, so that memory remains for joining members.
     */
    boolean isFull(ConsumerGroup group) {
        int failed = group.unreleasedStreamCount();
        if (failed <= ConsumerGroup.MIN_STREAM_LIMIT) {
            return false;
        }
        boolean isScarce = budget.usedBytes() > budget.limitBytes() / 4 * 3;
        return failed >= streamLimit() / (isScarce ? SCARCE_DIVISOR : 1);
    }

    /**
     * Returns the limit of failed streams, plus room for the rejections of the events in flight.
     */
    int streamCapacity() {
        int limit = streamLimit();
        return limit + Math.max(limit, MIN_HEADROOM_STREAMS);
    }

    private int streamLimit() {
        long fitting =
                Math.min(HeapBudgetPlan.Share.STATE.limitBytes(), budget.limitBytes())
                        / BUDGET_BYTES_PER_STREAM;
        return Math.clamp(fitting, ConsumerGroup.MIN_STREAM_LIMIT, Integer.MAX_VALUE / 2);
    }

    void release() {
        hold(0);
    }

    private void hold(long bytes) {
        budget.forceReserve(bytes - heldBytes);
        heldBytes = bytes;
    }
}
