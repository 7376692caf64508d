package io.sierra.consumers.groups.state;

import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What a consumer group stores about one of its members, so that all nodes see it. The running
 * consumer is a {@link GroupMember}, which exists only on the node that its client is connected to.
 *
 * @param name the client's name; may be empty
 * @param node index of the node that the client is connected to
 * @param nodeStartMillis when that node's process started; a restart ends the membership
 * @param stall null unless the member has stopped acknowledging its events
 * @param unreadable ids of the partitions that the member has recently failed to read
 */
public record MemberState(
        UUID id,
        String name,
        int node,
        long nodeStartMillis,
        @Nullable MemberStall stall,
        Set<Integer> unreadable) {
    public MemberState {
        unreadable = Set.copyOf(unreadable);
    }

    /** Creates a healthy member. */
    public MemberState(UUID id, String name, int node, long nodeStartMillis) {
        this(id, name, node, nodeStartMillis, /* stall= */ null, Set.of());
    }

    public MemberState withHealth(@Nullable MemberStall newStall, Set<Integer> newUnreadable) {
        return new MemberState(id, name, node, nodeStartMillis, newStall, newUnreadable);
    }
}
