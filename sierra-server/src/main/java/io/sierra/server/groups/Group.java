package io.sierra.server.groups;

import static io.sierra.storage.read.internal.EventViews.streamIdOf;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.protocol.internal.Internal;
import io.sierra.protocol.internal.StreamPrefixes;
import io.sierra.server.groups.internal.FailedStream;
import io.sierra.server.groups.internal.FailedStream.State;
import io.sierra.server.groups.internal.FailedStreams;
import io.sierra.server.groups.internal.Receipt;
import io.sierra.server.groups.internal.RetriedEvent;
import io.sierra.server.groups.internal.StreamProgress;
import io.sierra.storage.read.EventView;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.ToLongBiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The immutable state of an {@code EPSUB} consumer group: members, partition assignments and
 * checkpoints.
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
            return aside.firstOpen(next);
        }

        /** Returns true if an event still has to be delivered or acknowledged. */
        boolean isOpen(String stream, long sequence) {
            FailedStream failed = failed().find(stream);
            return sequence >= (failed == null ? next : failed.sequence());
        }

        FailedStreams failed() {
            return aside.failed();
        }

        FailedStream.Attempts attemptsOf(Unacknowledged.Event event) {
            FailedStream stream = failed().find(event.stream());
            return stream != null && stream.sequence() == event.sequence()
                    ? stream.attempts()
                    : FailedStream.Attempts.NONE;
        }

        Share with(FailedStreams failed) {
            return with(aside.with(failed));
        }

        /** Changes the failed streams of one state. */
        Share changing(State state, Function<FailedStream, @Nullable FailedStream> change) {
            SortedSet<FailedStream> streams = failed().in(state);
            return streams.isEmpty() ? this : with(failed().changing(streams, change));
        }

        /**
         * Fences the previous owner, which may have passed a stream that the next owner resumes.
         */
        private Share ownedBy(@Nullable UUID newOwner) {
            Share share = new Share(next, newOwner, aside.withoutCaughtUp(next));
            return failed().isEmpty() || Objects.equals(owner, newOwner)
                    ? share
                    : share.restarted();
        }

        /** Starts a parking epoch, which makes the owner read the partition from its checkpoint. */
        Share restarted() {
            return with(aside.suspecting(/* end= */ 0));
        }

        private Share with(SetAside newAside) {
            return new Share(next, owner, newAside);
        }

        private Share movedTo(long acknowledged) {
            long newNext = Math.max(next, acknowledged);
            return new Share(newNext, owner, aside.moved(acknowledged));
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

    private Group with(List<Member> newMembers, List<Share> newPartitions) {
        return new Group(filter, generation, newMembers, newPartitions, lastTimeout, maxDeliveries);
    }

    Group withShares(List<Share> shares) {
        return with(members, shares);
    }

    Group withEach(UnaryOperator<Share> change) {
        return withShares(partitions.stream().map(change).toList());
    }

    private Group with(int partitionId, Share share) {
        List<Share> shares = new ArrayList<>(partitions);
        shares.set(partitionId, share);
        return withShares(shares);
    }

    /** Returns a group without members, at the given checkpoints. */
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

    /** Returns the number of unacknowledged events, given the end of each partition. */
    long lag(ToLongBiFunction<Integer, Long> ofPartition) {
        long lag = 0;
        for (int id = 0; id < partitions.size(); id++) {
            lag += ofPartition.applyAsLong(id, partitions.get(id).next());
        }
        return lag;
    }

    /** Returns a member's partitions, each with the sequence at which reading resumes. */
    SortedMap<Integer, Long> partitionsOf(UUID member) {
        SortedMap<Integer, Long> found = new TreeMap<>();
        for (int id = 0; id < partitions.size(); id++) {
            if (member.equals(partitions.get(id).owner())) {
                found.put(id, partitions.get(id).next());
            }
        }
        return found;
    }

    /**
     * Returns the partitions that some member cannot read. They are balanced separately, so that
     * rebalancing does not move them back to that member.
     */
    private Set<Integer> degraded() {
        Set<Integer> degraded = new HashSet<>();
        members.forEach(member -> degraded.addAll(member.unreadable()));
        return degraded;
    }

    /** Returns the members on nodes where no member has failed to read the partition. */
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

    /** Returns the sorted ids of the partitions that no member can read. */
    public List<Integer> unreadable() {
        return degraded().stream().filter(id -> readersOf(id).isEmpty()).sorted().toList();
    }

    /** Returns a member's partitions beyond its fair share, and those that only others can read. */
    Set<Integer> partitionsToMove(UUID member) {
        Set<Integer> degraded = degraded();
        Set<Integer> found = new HashSet<>();
        int surplus = surplusOf(member);
        for (int id : partitionsOf(member).reversed().keySet()) {
            if (degraded.contains(id)) {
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

    /** Returns how many partitions a member owns beyond its fair share. */
    int surplusOf(UUID member) {
        Set<Integer> degraded = degraded();
        Map<UUID, Integer> counts = counts(id -> !degraded.contains(id));
        Integer count = counts.get(member);
        if (count == null) {
            return 0;
        }
        List<UUID> largestFirst = new ArrayList<>(counts.keySet());
        largestFirst.sort(Comparator.comparing(counts::get, Comparator.reverseOrder()));
        int divided = partitions.size() - degraded.size();
        int share = divided / members.size();
        int remainder = divided % members.size();
        int fair = share + (largestFirst.indexOf(member) < remainder ? 1 : 0);
        return Math.max(0, count - fair);
    }

    /** Returns true if no member owns more than its fair share. */
    boolean isBalanced() {
        Set<Integer> degraded = degraded();
        Collection<Integer> counts = counts(id -> !degraded.contains(id)).values();
        return counts.isEmpty() || Collections.max(counts) - Collections.min(counts) <= 1;
    }

    /** Counts the selected partitions of each member, in join order. */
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

    /** Adds a member with the group's filter, and assigns unowned partitions. */
    Group with(Member member, Filter wanted) {
        List<Member> more = new ArrayList<>(members);
        more.add(member);
        return new Group(wanted, generation, more, partitions, lastTimeout, maxDeliveries)
                .assignUnowned();
    }

    /** Puts a member in the place of another, whose partitions it takes over. */
    Group replaced(UUID predecessor, Member member, Filter wanted) {
        List<Member> newMembers =
                members.stream()
                        .map(each -> each.id().equals(predecessor) ? member : each)
                        .toList();
        List<Share> shares = new ArrayList<>(partitions);
        shares.replaceAll(share ->
                predecessor.equals(share.owner())
                        ? new Share(
                                share.next(),
                                member.id(),
                                share.aside().withoutCaughtUp(share.next()))
                        : share);
        return new Group(wanted, generation, newMembers, shares, lastTimeout, maxDeliveries);
    }

    /** Replaces the state of the member with the same id. */
    Group updated(Member member) {
        return members.contains(member)
                ? this
                : with(
                        members.stream()
                                .map(each -> each.id().equals(member.id()) ? member : each)
                                .toList(),
                        partitions);
    }

    /** Removes a member that has timed out, and reassigns its partitions. */
    Group timedOut(UUID member, Timeout timeout) {
        return new Group(filter, generation, members, partitions, timeout, maxDeliveries)
                .without(each -> each.id().equals(member));
    }

    /** Removes the matching members, and reassigns their partitions. */
    Group without(Predicate<Member> isDeparted) {
        List<Member> left = members.stream().filter(isDeparted.negate()).toList();
        if (left.size() == members.size()) {
            return this;
        }
        return with(left, partitions).assignUnowned();
    }

    /**
     * Advances the checkpoints of the partitions that the member owns. Ignores other partitions,
     * because a member whose node was unreachable may have an outdated assignment.
     */
    Group moved(UUID member, Map<Integer, Long> positions) {
        List<Share> moved = new ArrayList<>(partitions);
        positions.forEach((id, next) -> {
            Share known = moved.get(id);
            if (member.equals(known.owner())) {
                moved.set(
                        id,
                        known.movedTo(next)
                                .changing(
                                        State.REREADING,
                                        stream -> stream.advancedTo(next, stream.version())));
            }
        });
        return with(members, moved);
    }

    /** Applies a late acknowledgement, whoever owns the partition. Never shortens a later retry. */
    Group moved(Receipt receipt) {
        Share share = partitions.get(receipt.partitionId());
        return receipt.skipsOnly(share.failed())
                ? with(receipt.partitionId(), share.movedTo(receipt.next()))
                : this;
    }

    /** Moves the cursors of failed streams. Call before moving the checkpoints. */
    Group advanced(List<StreamProgress> reports) {
        List<Share> shares = new ArrayList<>(partitions);
        for (StreamProgress report : reports) {
            Share share = shares.get(report.partitionId());
            shares.set(
                    report.partitionId(),
                    share.with(share.failed().advanced(report, share.next())));
        }
        return reports.isEmpty() ? this : withShares(shares);
    }

    /** Takes over the retries that an older node has left to a member on this node. */
    Group adoptedBy(UUID member) {
        return withEach(share ->
                member.equals(share.owner()) && !share.failed().in(State.REREADING).isEmpty()
                        ? share.changing(State.REREADING, FailedStream::retried).restarted()
                        : share);
    }

    /** Removes all members, and starts a new generation at the same checkpoints. */
    Group withFilter(Filter wanted) {
        return new Group(wanted, generation + 1, List.of(), partitions, lastTimeout, maxDeliveries);
    }

    /** Stores checkpoints and reassigns the member's partitions to the least loaded members. */
    Group handedOver(UUID member, Map<Integer, Long> positions) {
        List<Share> free = new ArrayList<>(moved(member, positions).partitions);
        for (int id : positions.keySet()) {
            if (member.equals(free.get(id).owner())) {
                free.set(id, new Share(free.get(id).next(), null, free.get(id).aside()));
            }
        }
        return with(members, free).assignUnowned();
    }

    /** Forgets all progress and failures from the given sequences on, by partition id. */
    Group cutAt(Map<Integer, Long> ends) {
        List<Share> shares = new ArrayList<>(partitions);
        ends.forEach((id, end) -> {
            Share share = shares.get(id);
            FailedStreams left =
                    share.failed()
                            .changing(
                                    share.failed().all(),
                                    stream -> stream.sequence() < end ? stream : null);
            if (share.next() > end || !left.isSameAs(share.failed())) {
                shares.set(
                        id,
                        new Share(
                                Math.min(share.next(), end),
                                share.owner(),
                                new SetAside(share.aside().round(), 0, 0, 0, List.of())
                                        .with(left)));
            }
        });
        return withShares(shares);
    }

    /** Resets all checkpoints, unparks all streams, and starts a new group generation. */
    Group setTo(long[] positions) {
        List<Share> set = new ArrayList<>(positions.length);
        for (int id = 0; id < positions.length; id++) {
            set.add(new Share(positions[id], partitions.get(id).owner()));
        }
        return new Group(filter, generation + 1, members, set, lastTimeout, maxDeliveries);
    }

    /**
     * Returns the parked and delayed streams.
     *
     * @deprecated Copies all such streams. Use {@code ESUBS GROUP}.
     */
    @Deprecated
    public List<AsideStream> waiting() {
        return partitions.stream()
                .flatMap(share -> share.aside().streams().stream())
                .filter(AsideStream::isWaiting)
                .toList();
    }

    int failedCount() {
        return partitions.stream().mapToInt(share -> share.failed().size()).sum();
    }

    int count(State state) {
        return partitions.stream().mapToInt(share -> share.failed().in(state).size()).sum();
    }

    /** Returns the parking state of the member's partitions in which an event has failed. */
    Stream<SetAside> blamedOf(UUID member) {
        return partitions.stream()
                .filter(share -> member.equals(share.owner()) && share.aside().deliveries() > 0)
                .map(Share::aside);
    }

    Group withMaxDeliveries(int max) {
        return new Group(filter, generation, members, partitions, lastTimeout, max);
    }

    /**
     * Marks a departing member's unacknowledged events as suspected poison events. A sole such
     * event is charged a failed delivery, and is parked at the delivery limit.
     */
    Group suspecting(UUID member, Unacknowledged events, long nowMillis, long backoffMillis) {
        if (maxDeliveries == 0) {
            return this;
        }
        List<Share> changed = new ArrayList<>(partitions);
        Unacknowledged.Event only = events.only();
        events.ends()
                .forEach((id, end) -> {
                    Share share = changed.get(id);
                    if (member.equals(share.owner()) && end > share.next()) {
                        Share suspected = share.with(share.aside().suspecting(end));
                        changed.set(
                                id,
                                only == null
                                        ? suspected
                                        : blaming(suspected, only, nowMillis, backoffMillis));
                    }
                });
        return with(members, changed);
    }

    private Share blaming(
            Share share, Unacknowledged.Event event, long nowMillis, long backoffMillis) {
        SetAside aside = share.aside();
        if (share.failed().find(event.stream()) != null) {
            return share; // parking it again would lose the events in between
        }

        long delay =
                RedeliveryBackoff.delayMillis(
                        backoffMillis, aside.deliveriesWith(event), maxDeliveries);
        return aside.deliveriesWith(event) >= maxDeliveries
                ? share.with(aside.with(event, nowMillis)).movedTo(event.sequence() + 1)
                : share.with(aside.blaming(event, nowMillis + delay));
    }

    /** Marks a departing member's retry as a suspect, or if it was the sole event, as failed. */
    Group suspecting(RetriedEvent event, boolean isSole, long nowMillis, long backoffMillis) {
        Share share = partitions.get(event.partitionId());
        FailedStream stream = share.failed().find(event.progress());
        if (maxDeliveries == 0
                || stream == null
                || !stream.state().isDeliverable()
                || stream.sequence() > event.sequence()) {
            return this;
        }
        long delay =
                RedeliveryBackoff.delayMillis(
                        backoffMillis, stream.attempts().crashes() + 1, maxDeliveries);
        FailedStream next =
                isSole
                        ? stream.advancedTo(event.sequence(), event.version())
                                .crashed(maxDeliveries, nowMillis + delay)
                        : stream.suspecting(event.sequence());
        return with(event.partitionId(), share.with(share.failed().with(next)));
    }

    /** Returns the parked and delayed streams with an id, or all for null, by partition id. */
    Map<Integer, List<FailedStream>> waiting(
            @Nullable String streamId, Predicate<FailedStream> isChosen) {
        Map<Integer, List<FailedStream>> found = new HashMap<>();
        for (Share share : partitions) {
            Stream<FailedStream> named =
                    streamId == null
                            ? share.failed().all().stream()
                            : Stream.ofNullable(share.failed().find(streamId));
            found.put(
                    found.size(),
                    named.filter(stream -> stream.state().isWaiting() && isChosen.test(stream))
                            .toList());
        }
        return found;
    }

    /** Changes the chosen streams that still wait at the same event. */
    Group resuming(Map<Integer, List<FailedStream>> chosen, UnaryOperator<FailedStream> change) {
        List<Share> shares = new ArrayList<>(partitions);
        chosen.forEach((id, streams) -> {
            FailedStreams failed = shares.get(id).failed();
            for (FailedStream stream : streams) {
                FailedStream known = failed.find(stream.id());
                if (known != null
                        && known.state().isWaiting()
                        && known.sequence() == stream.sequence()) {
                    failed = failed.with(change.apply(known));
                }
            }
            shares.set(id, shares.get(id).with(failed));
        });
        return withShares(shares);
    }

    /** Assigns each unowned partition to the least loaded member that can read it. */
    private Group assignUnowned() {
        Set<Integer> degraded = degraded();
        Map<UUID, Integer> healthyCounts = counts(id -> !degraded.contains(id));
        Map<UUID, Integer> degradedCounts = counts(degraded::contains);
        List<Share> shared = new ArrayList<>(partitions);
        for (int id = 0; id < shared.size(); id++) {
            UUID owner = shared.get(id).owner();
            if (owner == null || !healthyCounts.containsKey(owner)) {
                Map<UUID, Integer> counts = degraded.contains(id) ? degradedCounts : healthyCounts;
                List<UUID> readers = degraded.contains(id) ? readersOf(id) : List.of();
                UUID next =
                        counts.entrySet().stream()
                                .filter(each ->
                                        readers.isEmpty() || readers.contains(each.getKey()))
                                .min(Map.Entry.comparingByValue())
                                .map(Map.Entry::getKey)
                                .orElse(null);
                shared.set(id, shared.get(id).ownedBy(next));
                if (next != null) {
                    counts.merge(next, 1, Integer::sum);
                }
            }
        }
        return with(members, shared);
    }
}
