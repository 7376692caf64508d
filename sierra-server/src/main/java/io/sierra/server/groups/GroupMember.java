package io.sierra.server.groups;

import io.sierra.server.groups.Group.Filter;
import io.sierra.server.groups.Group.Share;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A subscription on this node that belongs to a group, which tells it the partitions to read. Only
 * the group's thread calls it. Orders are carried out later, in the sequence in which they came.
 */
public interface GroupMember {
    /**
     * A wait for a client that has events to acknowledge.
     *
     * @param client its name, or its address if it has none
     * @param sinceMillis its last acknowledgement, or the first event after it had none left
     * @param sinceNanos the same, of {@link System#nanoTime}
     * @param heardNanos its last command, of {@link System#nanoTime}; not before {@code sinceNanos}
     */
    record Wait(String client, long sinceMillis, long sinceNanos, long heardNanos) {}

    /** Random id of the subscription. */
    UUID id();

    /** Name of the client; may be empty. */
    String name();

    /** Events that it wants, which are those of all members. */
    Filter filter();

    /**
     * Reads these partitions from now on. Those that it has already go on where they are.
     *
     * @param partitions with the sequences to begin at
     * @param generation if that is another one than before, all begin anew
     */
    void assign(SortedMap<Integer, Long> partitions, long generation);

    /**
     * As {@link #assign(SortedMap, long)}, without the events that are set aside. A partition that
     * is in another {@linkplain SetAside#round round} than before begins anew.
     *
     * @param shares all partitions of the group, by id
     */
    default void assign(SortedMap<Integer, Long> partitions, long generation, List<Share> shares) {
        assign(partitions, generation);
    }

    /** {@linkplain SetAside#round Rounds} in which it reads, by partition; 0 is left out. */
    default Map<Integer, Long> rounds() {
        return Map.of();
    }

    /**
     * Events that it has not acknowledged.
     *
     * @param generation of the group's positions; none if the member's are of another one
     */
    default Unacknowledged unacknowledged(long generation) {
        return Unacknowledged.NONE;
    }

    /** Stops to read the partitions that others are to have, and goes on with all others. */
    void giveUp(Set<Integer> partitionIds);

    /**
     * Partitions that it has given up and whose events are acknowledged, or will hardly be, with
     * their positions. Empty while an order is under way.
     *
     * @param generation of the group's positions; empty if the member's are of another one
     */
    Map<Integer, Long> givenUp(long generation);

    /**
     * Positions up to which all events have been acknowledged, of all its partitions.
     *
     * @param generation of the group's positions; empty if the member's are of another one
     */
    Map<Integer, Long> positions(long generation);

    /** Whether the positions are worth storing; asking makes them count as stored. */
    boolean takeMoved();

    /** The wait for its client; null if all events are acknowledged. */
    @Nullable Wait currentWait();

    /** Ids of the partitions that it has lately failed to read. */
    Set<Integer> unreadable();

    /** Ends, as the group has gone on without it and cannot take it back. */
    void exclude();

    /** Ends, as the group has gone on without it after a silence of this length. */
    void timeOut(Duration timeout);
}
