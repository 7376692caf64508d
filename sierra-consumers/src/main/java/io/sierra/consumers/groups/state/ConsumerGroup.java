package io.sierra.consumers.groups.state;

import io.sierra.consumers.groups.state.FailedStream.State;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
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
import java.util.function.ToLongBiFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The immutable state of a consumer group: members, partition assignments and checkpoints.
 *
 * @param filter shared by all members, because an event that one member skips reaches no other
 * @param generation changes whenever the checkpoints are set, or a deleted group's name is reused.
 *     Checkpoints of an earlier generation are ignored
 * @param partitions indexed by partition id
 * @param lastTimeout null if no member has ever timed out
 * @param maxDeliveries failed deliveries after which an event is {@linkplain PartitionFailures
 *     parked}; 0 to never park
 */
public record ConsumerGroup(
        GroupFilter filter,
        long generation,
        List<MemberState> members,
        List<GroupPartitionState> partitions,
        @Nullable MemberTimeout lastTimeout,
        int maxDeliveries) {
    /** The lowest limit of a group's failed streams. A group with more of them counts as large. */
    public static final int MIN_STREAM_LIMIT = 100;

    private static final int OUTAGE_STREAMS = 100;

    public ConsumerGroup {
        members = List.copyOf(members);
        partitions = List.copyOf(partitions);
    }

    /** Creates a group that never parks events. */
    public ConsumerGroup(
            GroupFilter filter,
            long generation,
            List<MemberState> members,
            List<GroupPartitionState> partitions) {
        this(
                filter,
                generation,
                members,
                partitions,
                /* lastTimeout= */ null,
                /* maxDeliveries= */ 0);
    }

    private ConsumerGroup with(
            List<MemberState> newMembers, List<GroupPartitionState> newPartitions) {
        return new ConsumerGroup(
                filter, generation, newMembers, newPartitions, lastTimeout, maxDeliveries);
    }

    public ConsumerGroup withPartitions(List<GroupPartitionState> states) {
        return with(members, states);
    }

    public ConsumerGroup mapPartitions(UnaryOperator<GroupPartitionState> change) {
        return withPartitions(partitions.stream().map(change).toList());
    }

    private ConsumerGroup with(int partitionId, GroupPartitionState partition) {
        List<GroupPartitionState> states = new ArrayList<>(partitions);
        states.set(partitionId, partition);
        return withPartitions(states);
    }

    /** Returns a group without members, at the given checkpoints. */
    public static ConsumerGroup startingAt(long[] positions, GroupFilter filter, long generation) {
        List<GroupPartitionState> partitions = new ArrayList<>(positions.length);
        for (long next : positions) {
            partitions.add(new GroupPartitionState(next, null));
        }
        return new ConsumerGroup(filter, generation, List.of(), partitions);
    }

    public boolean hasMember(UUID member) {
        return memberOf(member) != null;
    }

    public @Nullable MemberState memberOf(UUID id) {
        return members.stream().filter(known -> known.id().equals(id)).findAny().orElse(null);
    }

    /**
     * Sums the lag of all partitions. {@code ofPartition} takes a partition id and its checkpoint.
     */
    public long lag(ToLongBiFunction<Integer, Long> ofPartition) {
        long lag = 0;
        for (int id = 0; id < partitions.size(); id++) {
            lag += ofPartition.applyAsLong(id, partitions.get(id).next());
        }
        return lag;
    }

    /** Returns a member's partitions, each with the sequence at which reading resumes. */
    public SortedMap<Integer, Long> partitionsOf(UUID member) {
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

    /** Returns the sorted ids of the partitions that no member can read. */
    public List<Integer> unreadablePartitions() {
        return degraded().stream().filter(id -> readersOf(id).isEmpty()).sorted().toList();
    }

    /** Returns the members on nodes where no member has failed to read the partition. */
    private List<UUID> readersOf(int partitionId) {
        Set<Integer> failing =
                members.stream()
                        .filter(member -> member.unreadable().contains(partitionId))
                        .map(MemberState::node)
                        .collect(Collectors.toSet());
        return members.stream()
                .filter(member -> !failing.contains(member.node()))
                .map(MemberState::id)
                .toList();
    }

    /**
     * Returns a member's partitions beyond its fair share, and those that only others can read. The
     * member keeps the partitions in which it holds a stream, and gives up other partitions
     * instead.
     */
    public Set<Integer> partitionsToMove(UUID member, StreamHoldRequest holds) {
        Set<Integer> degraded = degraded();
        Set<Integer> found = new HashSet<>();
        int surplus = excessPartitionCount(member);
        for (int id : partitionsOf(member).reversed().keySet()) {
            if (holds.partitionIds().contains(id)) {
                continue;
            }
            if (degraded.contains(id)) {
                List<UUID> readers = readersOf(id);
                if (!readers.isEmpty() && !readers.contains(member)) {
                    found.add(id);
                }
            } else if (!partitions.get(id).failedStreams().hasHeld() && surplus-- > 0) {
                found.add(id);
            }
        }
        return found;
    }

    /** Returns how many partitions a member owns beyond its fair share. */
    public int excessPartitionCount(UUID member) {
        Set<Integer> degraded = degraded();
        Map<UUID, Integer> counts = counts(id -> !degraded.contains(id));
        Integer count = counts.get(member);
        if (count == null) {
            return 0;
        }
        List<UUID> largestFirst = new ArrayList<>(counts.keySet());
        largestFirst.sort(Comparator.comparing(counts::get, Comparator.reverseOrder()));
        int divided = partitions.size() - degraded.size();
        int quotient = divided / members.size();
        int remainder = divided % members.size();
        int fair = quotient + (largestFirst.indexOf(member) < remainder ? 1 : 0);
        return Math.max(0, count - fair);
    }

    /** Returns true if no member owns more than its fair share. */
    public boolean isBalanced() {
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
    public ConsumerGroup with(MemberState member, GroupFilter wanted) {
        List<MemberState> more = new ArrayList<>(members);
        more.add(member);
        return new ConsumerGroup(wanted, generation, more, partitions, lastTimeout, maxDeliveries)
                .assignUnowned();
    }

    /** Puts a member in the place of another, whose partitions it takes over. */
    public ConsumerGroup replaceMember(UUID predecessor, MemberState member, GroupFilter wanted) {
        List<MemberState> newMembers =
                members.stream()
                        .map(each -> each.id().equals(predecessor) ? member : each)
                        .toList();
        List<GroupPartitionState> states = new ArrayList<>(partitions);
        states.replaceAll(partition ->
                predecessor.equals(partition.owner())
                        ? new GroupPartitionState(
                                partition.next(),
                                member.id(),
                                partition.failures().withoutCaughtUpStreams(partition.next()))
                        : partition);
        return new ConsumerGroup(
                wanted, generation, newMembers, states, lastTimeout, maxDeliveries);
    }

    /** Replaces the state of the member with the same id. */
    public ConsumerGroup updateMember(MemberState member) {
        return members.contains(member)
                ? this
                : with(
                        members.stream()
                                .map(each -> each.id().equals(member.id()) ? member : each)
                                .toList(),
                        partitions);
    }

    /** Removes a member that has timed out, and reassigns its partitions. */
    public ConsumerGroup removeTimedOutMember(UUID member, MemberTimeout timeout) {
        return new ConsumerGroup(filter, generation, members, partitions, timeout, maxDeliveries)
                .removeMembers(each -> each.id().equals(member));
    }

    /** Removes the matching members, and reassigns their partitions. */
    public ConsumerGroup removeMembers(Predicate<MemberState> isDeparted) {
        List<MemberState> left = members.stream().filter(isDeparted.negate()).toList();
        if (left.size() == members.size()) {
            return this;
        }
        return with(left, partitions).assignUnowned();
    }

    /**
     * Advances the checkpoints of the partitions that the member owns. Ignores other partitions,
     * because a member whose node was unreachable may have an outdated assignment.
     */
    public ConsumerGroup advanceCheckpoints(UUID member, Map<Integer, Long> positions) {
        List<GroupPartitionState> moved = new ArrayList<>(partitions);
        positions.forEach((id, next) -> {
            GroupPartitionState known = moved.get(id);
            if (member.equals(known.owner())) {
                moved.set(
                        id,
                        known.movedTo(next)
                                .mapFailedStreams(
                                        State.REREADING,
                                        stream -> stream.advancedTo(next, stream.version())));
            }
        });
        return with(members, moved);
    }

    /**
     * Applies a late acknowledgement, which may come from a former owner. Only the checkpoint
     * moves, so a retry still starts at its stream's cursor. The acknowledgement is ignored if the
     * consumer has skipped failed streams, and the set of failed streams has changed since.
     */
    public ConsumerGroup advanceCheckpoints(PartitionAck receipt) {
        GroupPartitionState partition = partitions.get(receipt.partitionId());
        return receipt.areSkippedStreamsTrackedIn(partition.failedStreams())
                ? with(receipt.partitionId(), partition.movedTo(receipt.next()))
                : this;
    }

    /** Moves the cursors of failed streams. Call before moving the checkpoints. */
    public ConsumerGroup applyRetryProgress(List<StreamRetryProgress> reports) {
        List<GroupPartitionState> states = new ArrayList<>(partitions);
        for (StreamRetryProgress report : reports) {
            GroupPartitionState partition = states.get(report.partitionId());
            states.set(
                    report.partitionId(),
                    partition.withFailures(
                            partition
                                    .failedStreams()
                                    .applyRetryProgress(report, partition.next())));
        }
        return reports.isEmpty() ? this : withPartitions(states);
    }

    /** Takes over the retries that a release before 0.7.0 has stored for a member. */
    public ConsumerGroup adoptLegacyRetries(UUID member) {
        return mapPartitions(partition ->
                member.equals(partition.owner())
                                && !partition.failedStreams().inState(State.REREADING).isEmpty()
                        ? partition
                                .mapFailedStreams(State.REREADING, FailedStream::retry)
                                .withNextParkingEpoch()
                        : partition);
    }

    /** Removes all members, and starts a new generation at the same checkpoints. */
    public ConsumerGroup withFilter(GroupFilter wanted) {
        return new ConsumerGroup(
                wanted, generation + 1, List.of(), partitions, lastTimeout, maxDeliveries);
    }

    /** Stores checkpoints and reassigns the member's partitions to the least loaded members. */
    public ConsumerGroup reassignPartitions(UUID member, Map<Integer, Long> positions) {
        List<GroupPartitionState> free =
                new ArrayList<>(advanceCheckpoints(member, positions).partitions);
        for (int id : positions.keySet()) {
            if (member.equals(free.get(id).owner())) {
                free.set(
                        id,
                        new GroupPartitionState(
                                free.get(id).next(), null, free.get(id).failures()));
            }
        }
        return with(members, free).assignUnowned();
    }

    /** Forgets all progress and failures from the given sequences on, by partition id. */
    public ConsumerGroup rewoundTo(Map<Integer, Long> ends) {
        List<GroupPartitionState> states = new ArrayList<>(partitions);
        ends.forEach((id, end) -> {
            GroupPartitionState partition = states.get(id);
            FailedStreams left =
                    partition
                            .failedStreams()
                            .mapStreams(
                                    partition.failedStreams().all(),
                                    stream -> stream.sequence() < end ? stream : null);
            if (partition.next() > end || !left.isUnchangedFrom(partition.failedStreams())) {
                states.set(
                        id,
                        new GroupPartitionState(
                                Math.min(partition.next(), end),
                                partition.owner(),
                                PartitionFailures.of(partition.failures().epoch(), left)));
            }
        });
        return withPartitions(states);
    }

    /** Resets all checkpoints, unparks all streams, and starts a new group generation. */
    public ConsumerGroup resetCheckpoints(long[] positions) {
        List<GroupPartitionState> set = new ArrayList<>(positions.length);
        for (int id = 0; id < positions.length; id++) {
            set.add(new GroupPartitionState(positions[id], partitions.get(id).owner()));
        }
        return new ConsumerGroup(filter, generation + 1, members, set, lastTimeout, maxDeliveries);
    }

    public int failedStreamCount() {
        return partitions.stream().mapToInt(partition -> partition.failedStreams().size()).sum();
    }

    /** Returns the number of streams that count toward the group's limit. */
    public int unreleasedStreamCount() {
        return failedStreamCount() - countStreams(State.RELEASED) - countStreams(State.HELD);
    }

    public int countStreams(State state) {
        return partitions.stream()
                .mapToInt(partition -> partition.failedStreams().inState(state).size())
                .sum();
    }

    /**
     * Returns true if at least 100 streams are delayed. So many failures suggest an outage rather
     * than poison events, so the delivery limit parks no rejected event. A stream still counts
     * after an operator has ended its delay, and while its retry is held.
     */
    public boolean isInOutage() {
        long requested =
                partitions.stream()
                        .flatMap(partition ->
                                Stream.concat(
                                        partition.failedStreams().inState(State.RETRYING).stream(),
                                        partition.failedStreams().inState(State.HELD).stream()))
                        .filter(stream -> stream.attempts().deliveryCount() > 0)
                        .limit(OUTAGE_STREAMS)
                        .count();
        return countStreams(State.DELAYED) + requested >= OUTAGE_STREAMS;
    }

    /** Returns the parking state of the member's partitions in which an event has failed. */
    public Stream<PartitionFailures> partitionFailuresOf(UUID member) {
        return partitions.stream()
                .filter(partition ->
                        member.equals(partition.owner()) && partition.failures().deliveries() > 0)
                .map(GroupPartitionState::failures);
    }

    public ConsumerGroup withMaxDeliveries(int max) {
        return new ConsumerGroup(filter, generation, members, partitions, lastTimeout, max);
    }

    /**
     * Marks a departing member's unacknowledged events as suspected poison events. A sole such
     * event is charged a failed delivery, and is parked at the delivery limit.
     */
    public ConsumerGroup markPoisonSuspects(
            UUID member, UnacknowledgedEvents events, long nowMillis, long backoffMillis) {
        if (maxDeliveries == 0) {
            return this;
        }
        List<GroupPartitionState> changed = new ArrayList<>(partitions);
        UnacknowledgedEvents.Event only = events.only();
        events.ends()
                .forEach((id, end) -> {
                    GroupPartitionState partition = changed.get(id);
                    if (member.equals(partition.owner()) && end > partition.next()) {
                        GroupPartitionState suspected =
                                partition.withFailures(
                                        partition.failures().markPoisonSuspects(end));
                        changed.set(
                                id,
                                only == null
                                        ? suspected
                                        : blaming(suspected, only, nowMillis, backoffMillis));
                    }
                });
        return with(members, changed);
    }

    private GroupPartitionState blaming(
            GroupPartitionState partition,
            UnacknowledgedEvents.Event event,
            long nowMillis,
            long backoffMillis) {
        PartitionFailures failures = partition.failures();
        if (partition.failedStreams().find(event.stream()) != null) {
            return partition; // parking it again would lose the events in between
        }

        long delay =
                RedeliveryBackoff.delayMillis(
                        backoffMillis, failures.failureCountIncluding(event), maxDeliveries);
        return failures.failureCountIncluding(event) >= maxDeliveries
                ? partition
                        .withFailures(failures.park(event, nowMillis))
                        .movedTo(event.sequence() + 1)
                : partition.withFailures(failures.recordFailure(event, nowMillis + delay));
    }

    /**
     * Records that a member has departed without acknowledging a retry. If the retry was the
     * member's only unacknowledged event, it counts as a failed delivery. Otherwise, the event
     * becomes a suspect, and is delivered alone next time.
     */
    public ConsumerGroup markPoisonSuspects(
            RetriedEvent event, boolean isSole, long nowMillis, long backoffMillis) {
        GroupPartitionState partition = partitions.get(event.partitionId());
        FailedStream stream = partition.failedStreams().find(event.progress());
        if (maxDeliveries == 0
                || stream == null
                || !stream.state().isDeliverable()
                || stream.sequence() > event.sequence()) {
            return this;
        }
        if (stream.attempts().crashes() > 0 && stream.dueMillis() > nowMillis) {
            return this; // a write with an unknown outcome has already counted this delivery
        }
        long delay =
                RedeliveryBackoff.delayMillis(
                        backoffMillis, stream.attempts().crashes() + 1, maxDeliveries);
        // A held event is redelivered so that the consumer can report its outcome. If the first
        // redelivery is lost, the consumer still has that outcome, so the hold continues and the
        // event only becomes a suspect.
        boolean keepsHold =
                stream.state() == State.HELD && stream.attempts().suspectsEnd() <= event.sequence();
        FailedStream next =
                isSole && !keepsHold
                        ? stream.advancedTo(event.sequence(), event.version())
                                .recordMemberCrash(maxDeliveries, isInOutage(), nowMillis + delay)
                        : stream.markPoisonSuspect(event.sequence());
        return with(
                event.partitionId(),
                partition.withFailures(partition.failedStreams().withStream(next)));
    }

    /** Voids a member's redeliveries of some events, which can then neither succeed nor fail. */
    public ConsumerGroup fenceRedeliveries(UUID member, List<UnacknowledgedEvents.Event> events) {
        List<GroupPartitionState> changed = new ArrayList<>(partitions);
        for (UnacknowledgedEvents.Event event : events) {
            GroupPartitionState partition = changed.get(event.partitionId());
            FailedStream stream = partition.failedStreams().find(event.stream());
            if (member.equals(partition.owner())
                    && stream != null
                    && stream.state().isDeliverable()) {
                changed.set(
                        event.partitionId(),
                        partition.withFailures(
                                partition
                                        .failedStreams()
                                        .withStream(stream.fenceInFlightEvents())));
            }
        }
        return withPartitions(changed);
    }

    /** Returns the parked and delayed streams with an id, or all for null, by partition id. */
    public Map<Integer, List<FailedStream>> parkedOrDelayedStreams(
            @Nullable String streamId, Predicate<FailedStream> isChosen) {
        Map<Integer, List<FailedStream>> found = new HashMap<>();
        for (GroupPartitionState partition : partitions) {
            Stream<FailedStream> named =
                    streamId == null
                            ? partition.failedStreams().all().stream()
                            : Stream.ofNullable(partition.failedStreams().find(streamId));
            found.put(
                    found.size(),
                    named.filter(stream ->
                                    stream.state().isParkedOrDelayed() && isChosen.test(stream))
                            .toList());
        }
        return found;
    }

    /** Changes the chosen streams that still wait at the same event. */
    public ConsumerGroup resumeStreams(
            Map<Integer, List<FailedStream>> chosen, UnaryOperator<FailedStream> change) {
        List<GroupPartitionState> states = new ArrayList<>(partitions);
        chosen.forEach((id, streams) -> {
            FailedStreams failed = states.get(id).failedStreams();
            for (FailedStream stream : streams) {
                FailedStream known = failed.find(stream.id());
                if (known != null
                        && known.state().isParkedOrDelayed()
                        && known.sequence() == stream.sequence()) {
                    failed = failed.withStream(change.apply(known));
                }
            }
            states.set(id, states.get(id).withFailures(failed));
        });
        return withPartitions(states);
    }

    /** Assigns each unowned partition to the least loaded member that can read it. */
    private ConsumerGroup assignUnowned() {
        Set<Integer> degraded = degraded();
        Map<UUID, Integer> healthyCounts = counts(id -> !degraded.contains(id));
        Map<UUID, Integer> degradedCounts = counts(degraded::contains);
        List<GroupPartitionState> shared = new ArrayList<>(partitions);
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
