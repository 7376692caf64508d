package io.sierra.server.groups;

import io.sierra.server.groups.internal.NamedMember;
import io.sierra.server.internal.StateBudget;

/**
 * The share of the {@link StateBudget} that a consumer group with members on this node holds. A
 * member counts until its departure is stored, which can be long after its connection has closed.
 * Confined to the group's thread.
 */
final class GroupMemory {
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

    private final StateBudget budget;
    private final int partitions;
    private long heldBytes;

    GroupMemory(StateBudget budget, int partitions) {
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
        if (member instanceof NamedMember named) {
            bytes += named.extraBytes();
        }
        for (String name : member.filter().names()) {
            bytes += NAME_BYTES + (long) NAME_COPIES * name.length();
        }
        return bytes;
    }

    /** Records the group's current size. Never fails, because joins are checked beforehand. */
    void update(long memberBytes, int storedStateBytes) {
        hold(groupBytes(partitions) + memberBytes + (long) STATE_FACTOR * storedStateBytes);
    }

    void release() {
        hold(0);
    }

    private void hold(long bytes) {
        budget.add(bytes - heldBytes);
        heldBytes = bytes;
    }
}
