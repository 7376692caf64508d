package io.sierra.server.groups;

import static io.sierra.storage.read.internal.EventViews.streamIdOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.internal.Internal;
import io.sierra.protocol.internal.StreamPrefixes;
import io.sierra.server.groups.internal.PartitionState;
import io.sierra.storage.read.EventView;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a consumer group: members, partition assignments and checkpoints.
 *
 * @param filter shared by all members, because an event that one member skips reaches no other
 * @param generation changes whenever the checkpoints are set, or a deleted group's name is reused.
 *     Checkpoints of an earlier generation are ignored
 * @param partitions indexed by partition id
 * @param lastTimeout null if no member has ever timed out
 * @param maxDeliveries failed deliveries after which an event is {@linkplain SetAside parked}; 0 to
 *     never park
 */
public record Group(
        Filter filter,
        long generation,
        List<Member> members,
        List<Share> partitions,
        @Nullable Timeout lastTimeout,
        int maxDeliveries) {
    /**
     * Selects a group's events by sorted names and by stream prefix. Empty selects all. Several
     * prefixes are joined by an unpaired surrogate.
     */
    public record Filter(List<String> names, String streamPrefix) {
        /** Returns the prefixes, of which an EFEED group may have several. */
        @Internal
        public StreamPrefixes prefixes() {
            return StreamPrefixes.split(streamPrefix);
        }

        boolean selects(EventView event) {
            return prefixes().match(streamIdOf(event).toString())
                    && (names.isEmpty() || names.contains(new String(event.storedName(), UTF_8)));
        }

        /** Describes the filter in an error message. */
        @Override
        public String toString() {
            return (names.isEmpty() ? "all names" : "the names " + String.join(", ", names))
                    + (streamPrefix.isEmpty()
                            ? " in all streams"
                            : " with the stream prefix " + prefixes());
        }
    }

    /**
     * A subscription that belongs to a group.
     *
     * @param name the client's name; may be empty
     * @param node index of the node that the client is connected to
     * @param nodeStartMillis when that node's process started; a restart ends the membership
     * @param hang null unless the member has stopped acknowledging its events
     * @param unreadable ids of the partitions that the member has recently failed to read
     */
    public record Member(
            UUID id,
            String name,
            int node,
            long nodeStartMillis,
            @Nullable Hang hang,
            Set<Integer> unreadable) {
        public Member {
            unreadable = Set.copyOf(unreadable);
        }

        /** Creates a healthy member. */
        public Member(UUID id, String name, int node, long nodeStartMillis) {
            this(id, name, node, nodeStartMillis, /* hang= */ null, Set.of());
        }

        Member with(@Nullable Hang newHang, Set<Integer> newUnreadable) {
            return new Member(id, name, node, nodeStartMillis, newHang, newUnreadable);
        }
    }

    /** Records that a client (name or address) has stopped acknowledging its events. */
    public record Hang(String client, long sinceMillis) {}

    /** Records that an unresponsive client (name or address) was removed from the group. */
    public record Timeout(String client, long atMillis) {}

    /**
     * The assignment and checkpoint of one partition.
     *
     * @param next all events before this sequence are acknowledged, except those of parked streams
     * @param owner the member that reads the partition; null if unassigned
     */
    public record Share(long next, @Nullable UUID owner, SetAside aside) {
        /** Creates the state of a partition without parked streams. */
        public Share(long next, @Nullable UUID owner) {
            this(next, owner, SetAside.NOTHING);
        }

        /** Returns the first sequence that may be unacknowledged, counting parked streams. */
        public long firstOpen() {
            return toModel().firstOpen();
        }

        static Share of(PartitionState state) {
            return new Share(state.next(), state.owner(), SetAside.of(state.failures()));
        }

        PartitionState toModel() {
            return new PartitionState(next, owner, aside.toModel());
        }
    }

    public Group {
        members = List.copyOf(members);
        partitions = List.copyOf(partitions);
    }

    /** Creates a group that never parks events. */
    public Group(
            Filter filter,
            long generation,
            List<Member> members,
            List<Share> partitions,
            @Nullable Timeout lastTimeout) {
        this(filter, generation, members, partitions, lastTimeout, /* maxDeliveries= */ 0);
    }

    public Group(Filter filter, long generation, List<Member> members, List<Share> partitions) {
        this(filter, generation, members, partitions, /* lastTimeout= */ null);
    }

    /** Returns the sorted ids of the partitions that no member can read. */
    public List<Integer> unreadable() {
        return unreadableBy(members);
    }

    /** Returns the sorted ids of the partitions that none of the members can read. */
    @Internal
    public static List<Integer> unreadableBy(List<Member> members) {
        return members.stream()
                .flatMap(member -> member.unreadable().stream())
                .distinct()
                .filter(id -> readersOf(id, members).isEmpty())
                .sorted()
                .toList();
    }

    /** Returns the members on nodes where no member has failed to read the partition. */
    @Internal
    public static List<UUID> readersOf(int partitionId, List<Member> members) {
        Set<Integer> failing =
                members.stream()
                        .filter(member -> member.unreadable().contains(partitionId))
                        .map(Member::node)
                        .collect(Collectors.toSet());
        return members.stream()
                .filter(member -> !failing.contains(member.node()))
                .map(Member::id)
                .toList();
    }

    /**
     * Returns the parked and delayed streams.
     *
     * @deprecated Copies all such streams. Use {@code ESUBS GROUP}.
     */
    @Deprecated
    public List<AsideStream> waiting() {
        return partitions.stream()
                .flatMap(partition -> partition.aside().streams().stream())
                .filter(AsideStream::isWaiting)
                .toList();
    }
}
