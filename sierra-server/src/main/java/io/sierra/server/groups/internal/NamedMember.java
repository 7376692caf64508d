package io.sierra.server.groups.internal;

import io.sierra.server.groups.Group;
import io.sierra.server.groups.Group.Member;
import io.sierra.server.groups.GroupMember;
import java.util.Map;
import java.util.UUID;

/**
 * A group member that is known by its consumer's name, and has no connection. It leaves when it is
 * idle, or when a new member of the same consumer replaces it, on any node. Once removed, it never
 * rejoins, so its id identifies one uninterrupted membership.
 */
public interface NamedMember extends GroupMember {
    /** Returns true if a stored member belongs to the same consumer. */
    boolean replaces(Member other);

    /** Returns the checkpoints that the joining request acknowledges for the replaced member. */
    Map<Integer, Long> acknowledgedFor(UUID predecessor, Group group);

    /** Returns the {@link System#nanoTime} at which the consumer was last polling. */
    long lastPollNanos();

    /** Returns the memory that this member may need beyond that of any member. */
    long extraBytes();

    /** Tells the member whether the partitions are evenly divided, so that none will move to it. */
    void setBalanced(boolean isBalanced);
}
