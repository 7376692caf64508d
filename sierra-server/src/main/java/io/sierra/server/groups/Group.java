package io.sierra.server.groups;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * State of a group: its members, which of them reads which partition, and up to where. Every change
 * makes a new state. Each event of the group's stream holds a whole one, so the last event is all
 * that anybody has to read.
 *
 * @param filter that all members have: what one leaves out, no other gets
 * @param generation of the positions: another one each time somebody sets them, and for each group
 *     that gets the name of a deleted one. Positions of an earlier generation are worth nothing
 * @param partitions by id
 * @param lastTimeout null if no member has ever been removed for its silence
 * @param maxDeliveries that count against an event before it is {@link SetAside}; 0: it never is
 */
public record Group(
        Filter filter,
        long generation,
        List<Member> members,
        List<Share> partitions,
        @Nullable Timeout lastTimeout,
        int maxDeliveries) {
    /**
     * Events that a group reads.
     *
     * @param names of events, sorted; empty: all
     * @param streamPrefix empty: all streams
     */
    public record Filter(List<String> names, String streamPrefix) {}

    /**
     * A subscription that belongs to a group.
     *
     * @param name of its client; may be empty
     * @param node index of the node that the client is connected to
     * @param nodeStartMillis start of that node's process: after a restart the member is gone
     * @param hang null if it acknowledges its events, or has none
     * @param unreadable ids of partitions that it has lately failed to read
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

        /** A member with which all is well. */
        public Member(UUID id, String name, int node, long nodeStartMillis) {
            this(id, name, node, nodeStartMillis, /* hang= */ null, Set.of());
        }

        Member with(@Nullable Hang newHang, Set<Integer> newUnreadable) {
            return new Member(id, name, node, nodeStartMillis, newHang, newUnreadable);
        }
    }

    /**
     * A long time in which a member has had events and acknowledged none.
     *
     * @param client its name, or its address if it has none
     */
    public record Hang(String client, long sinceMillis) {}

    /**
     * Removal of a member that had events and was silent.
     *
     * @param client its name, or its address if it has none
     */
    public record Timeout(String client, long atMillis) {}

    /**
     * A partition.
     *
     * @param next sequence up to which all events have been acknowledged, exclusive; but for those
     *     of streams that are set aside
     * @param owner member that reads it; null if there is none
     */
    public record Share(long next, @Nullable UUID owner, SetAside aside) {
        /** A partition in which nothing is set aside. */
        public Share(long next, @Nullable UUID owner) {
            this(next, owner, SetAside.NOTHING);
        }

        /** Sequence before which all events are acknowledged, whatever is set aside. */
        public long firstOpen() {
            return aside.firstOpen(next);
        }

        private Share with(SetAside newAside) {
            return new Share(next, owner, newAside);
        }

        private Share movedTo(long acknowledged) {
            long newNext = Math.max(next, acknowledged);
            return new Share(newNext, owner, aside.moved(acknowledged, newNext));
        }
    }

    public Group {
        members = List.copyOf(members);
        partitions = List.copyOf(partitions);
    }

    /** A group that sets nothing aside. */
    public Group(
            Filter filter,
            long generation,
            List<Member> members,
            List<Share> partitions,
            @Nullable Timeout lastTimeout) {
        this(filter, generation, members, partitions, lastTimeout, /* maxDeliveries= */ 0);
    }

    /** A group in which no member has timed out. */
    public Group(Filter filter, long generation, List<Member> members, List<Share> partitions) {
        this(filter, generation, members, partitions, /* lastTimeout= */ null);
    }

    private Group with(List<Member> newMembers, List<Share> newPartitions) {
        return new Group(filter, generation, newMembers, newPartitions, lastTimeout, maxDeliveries);
    }

    /** A group without members. */
    static Group startingAt(long[] positions, Filter filter, long generation) {
        List<Share> partitions = new ArrayList<>(positions.length);
        for (long next : positions) {
            partitions.add(new Share(next, null));
        }
        return new Group(filter, generation, List.of(), partitions);
    }

    boolean has(UUID member) {
        return memberOf(member) != null;
    }

    @Nullable Member memberOf(UUID id) {
        return members.stream().filter(known -> known.id().equals(id)).findAny().orElse(null);
    }

    /** Whether a member with this filter may join: all of them have the same. */
    boolean admits(Filter wanted) {
        return members.isEmpty() || filter.equals(wanted);
    }

    /** Number of events that no member has acknowledged, given the ends of all partitions. */
    long lag(long[] ends) {
        long lag = 0;
        for (int id = 0; id < partitions.size(); id++) {
            lag += Math.max(0, ends[id] - partitions.get(id).next());
        }
        return lag;
    }

    /** Partitions of a member, and where it reads on. */
    SortedMap<Integer, Long> partitionsOf(UUID member) {
        SortedMap<Integer, Long> found = new TreeMap<>();
        for (int id = 0; id < partitions.size(); id++) {
            if (member.equals(partitions.get(id).owner())) {
                Share share = partitions.get(id);
                found.put(id, share.aside().start(share.next()));
            }
        }
        return found;
    }

    /**
     * Partitions that some member cannot read. They do not count when the others are divided: a
     * member that has taken one would hand it back.
     */
    private Set<Integer> troubled() {
        Set<Integer> troubled = new HashSet<>();
        members.forEach(member -> troubled.addAll(member.unreadable()));
        return troubled;
    }

    /** Members at nodes where nobody has failed to read a partition. */
    private List<UUID> readersOf(int partitionId) {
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

    /** Ids of the partitions that no member can read, in order. */
    public List<Integer> unreadable() {
        return troubled().stream().filter(id -> readersOf(id).isEmpty()).sorted().toList();
    }

    /**
     * Partitions that a member has to hand over: its surplus, those that only others can read, and
     * those with a stream that is to be given out again.
     */
    Set<Integer> toHandOver(UUID member) {
        Set<Integer> troubled = troubled();
        Set<Integer> found = new HashSet<>();
        int surplus = surplusOf(member);
        for (int id : partitionsOf(member).reversed().keySet()) {
            if (partitions.get(id).aside().isDue()) {
                found.add(id);
            }
            if (troubled.contains(id)) {
                List<UUID> readers = readersOf(id);
                if (!readers.isEmpty() && !readers.contains(member)) {
                    found.add(id);
                }
            } else if (surplus-- > 0) {
                found.add(id);
            }
        }
        return found;
    }

    /** Number of partitions that a member has to hand over until all have equally many. */
    int surplusOf(UUID member) {
        Set<Integer> troubled = troubled();
        Map<UUID, Integer> counts = counts(id -> !troubled.contains(id));
        Integer count = counts.get(member);
        if (count == null) {
            return 0;
        }
        List<UUID> largestFirst = new ArrayList<>(counts.keySet());
        largestFirst.sort(Comparator.comparing(counts::get, Comparator.reverseOrder()));
        int divided = partitions.size() - troubled.size();
        int share = divided / members.size();
        int remainder = divided % members.size();
        int fair = share + (largestFirst.indexOf(member) < remainder ? 1 : 0);
        return Math.max(0, count - fair);
    }

    /** Numbers of partitions, by member in the order in which they came. */
    private Map<UUID, Integer> counts(IntPredicate isCounted) {
        Map<UUID, Integer> counts = new LinkedHashMap<>();
        members.forEach(member -> counts.put(member.id(), 0));
        for (int id = 0; id < partitions.size(); id++) {
            UUID owner = partitions.get(id).owner();
            if (owner != null && isCounted.test(id)) {
                counts.computeIfPresent(owner, (_, count) -> count + 1);
            }
        }
        return counts;
    }

    /**
     * Adds a member, which gets the partitions that nobody reads.
     *
     * @param wanted filter that the group {@linkplain #admits admits}
     */
    Group with(Member member, Filter wanted) {
        List<Member> more = new ArrayList<>(members);
        more.add(member);
        return new Group(wanted, generation, more, partitions, lastTimeout, maxDeliveries).spread();
    }

    /** Replaces the state of a member by a newer one. */
    Group updated(Member member) {
        return members.contains(member)
                ? this
                : with(
                        members.stream()
                                .map(one -> one.id().equals(member.id()) ? member : one)
                                .toList(),
                        partitions);
    }

    /** Removes a member that is silent, whose partitions go to the others. */
    Group timedOut(UUID member, Timeout timeout) {
        return new Group(filter, generation, members, partitions, timeout, maxDeliveries)
                .without(one -> one.id().equals(member));
    }

    /** Removes members, whose partitions go to the others. */
    Group without(Predicate<Member> isGone) {
        List<Member> left = members.stream().filter(isGone.negate()).toList();
        if (left.size() == members.size()) {
            return this;
        }
        return with(left, partitions).spread();
    }

    /**
     * Moves positions forwards in partitions that this member has; others are left out. A member
     * whose node was cut off may know less than the group does.
     */
    Group moved(UUID member, Map<Integer, Long> positions) {
        List<Share> moved = new ArrayList<>(partitions);
        positions.forEach((id, next) -> {
            Share known = moved.get(id);
            if (member.equals(known.owner())) {
                moved.set(id, known.movedTo(next));
            }
        });
        return with(members, moved);
    }

    /** Hands partitions of this member over to those that have the fewest. */
    Group handedOver(UUID member, Map<Integer, Long> positions) {
        List<Share> free = new ArrayList<>(moved(member, positions).partitions);
        for (int id : positions.keySet()) {
            if (member.equals(free.get(id).owner())) {
                free.set(id, new Share(free.get(id).next(), null, free.get(id).aside()));
            }
        }
        return with(members, free).spread();
    }

    /** Sets all positions, which members notice by the generation. Nothing stays aside. */
    Group setTo(long[] positions) {
        List<Share> set = new ArrayList<>(positions.length);
        for (int id = 0; id < positions.length; id++) {
            set.add(new Share(positions[id], partitions.get(id).owner()));
        }
        return new Group(filter, generation + 1, members, set, lastTimeout, maxDeliveries);
    }

    /** Streams that are set aside and wait to be given out again. */
    public List<AsideStream> waiting() {
        return asideStreams().filter(AsideStream::isWaiting).toList();
    }

    Stream<AsideStream> asideStreams() {
        return partitions.stream().flatMap(share -> share.aside().streams().stream());
    }

    Group withMaxDeliveries(int max) {
        return new Group(filter, generation, members, partitions, lastTimeout, max);
    }

    /**
     * Suspects the events with which a member ends. If there is only one, the delivery counts
     * against it, and the last one that is allowed sets it aside.
     */
    Group suspecting(UUID member, Unacknowledged events, long nowMillis) {
        if (maxDeliveries == 0) {
            return this;
        }
        List<Share> changed = new ArrayList<>(partitions);
        Unacknowledged.Event only = events.only();
        events.ends()
                .forEach((id, end) -> {
                    Share share = changed.get(id);
                    if (member.equals(share.owner())) {
                        Share suspected = share.with(share.aside().suspecting(end));
                        changed.set(
                                id, only == null ? suspected : blaming(suspected, only, nowMillis));
                    }
                });
        return with(members, changed);
    }

    private Share blaming(Share share, Unacknowledged.Event event, long nowMillis) {
        SetAside aside = share.aside();
        boolean hasRoom =
                aside.has(event.stream()) || asideStreams().count() < SetAside.MAX_STREAMS;
        return hasRoom && aside.deliveriesWith(event) >= maxDeliveries
                ? share.with(aside.with(event, nowMillis)).movedTo(event.sequence() + 1)
                : share.with(aside.blaming(event));
    }

    /**
     * Has streams that wait given out again.
     *
     * @param skips whether each goes on behind the event that it was set aside for
     */
    Group givingOutAgain(Predicate<AsideStream> isChosen, boolean skips) {
        UnaryOperator<AsideStream> change =
                stream ->
                        stream.isWaiting() && isChosen.test(stream)
                                ? stream.with(
                                        AsideStream.State.DUE, stream.sequence() + (skips ? 1 : 0))
                                : stream;
        return with(
                members,
                partitions.stream().map(one -> one.with(one.aside().withEach(change))).toList());
    }

    /** Gives each partition that no member has to one of those with the fewest that can read it. */
    private Group spread() {
        Set<Integer> troubled = troubled();
        Map<UUID, Integer> ofSound = counts(id -> !troubled.contains(id));
        Map<UUID, Integer> ofTroubled = counts(troubled::contains);
        List<Share> shared = new ArrayList<>(partitions);
        for (int id = 0; id < shared.size(); id++) {
            UUID owner = shared.get(id).owner();
            if (owner == null || !ofSound.containsKey(owner)) {
                Map<UUID, Integer> counts = troubled.contains(id) ? ofTroubled : ofSound;
                List<UUID> readers = troubled.contains(id) ? readersOf(id) : List.of();
                UUID next =
                        counts.entrySet().stream()
                                .filter(one -> readers.isEmpty() || readers.contains(one.getKey()))
                                .min(Map.Entry.comparingByValue())
                                .map(Map.Entry::getKey)
                                .orElse(null);
                Share free = shared.get(id);
                shared.set(id, new Share(free.next(), next, free.aside().handedOver(free.next())));
                if (next != null) {
                    counts.merge(next, 1, Integer::sum);
                }
            }
        }
        return with(members, shared);
    }
}
