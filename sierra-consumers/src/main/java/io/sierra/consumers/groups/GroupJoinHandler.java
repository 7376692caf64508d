package io.sierra.consumers.groups;

import io.sierra.consumers.groups.state.ConsumerGroup;
import io.sierra.consumers.groups.state.FailedStream;
import io.sierra.consumers.groups.state.FilterOptions;
import io.sierra.consumers.groups.state.GroupMember;
import io.sierra.consumers.groups.state.MemberState;
import io.sierra.consumers.groups.state.PartitionAck;
import io.sierra.consumers.groups.state.PollingGroupMember;
import io.sierra.consumers.groups.state.PollingGroupMember.Acknowledgement;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a consumer may join a group, and adds it: reconciles its event filter with the
 * group's, and applies the acknowledgements in its resume token. Used during an update of the
 * {@link GroupStateStream}.
 */
record GroupJoinHandler(
        GroupStateStream stream, MemberLivenessChecker liveness, FilterChangeGuard trial) {

    /** Returns the streams whose retries a joining poll rejects. */
    List<FailedStream> failedAgain(List<RejectedEvent> rejected) {
        ConsumerGroup group = stream.group();
        if (group == null) {
            return List.of();
        }
        return rejected.stream()
                .filter(each -> !each.request().isRelease())
                .flatMap(each -> Stream.ofNullable(each.event()))
                .flatMap(event ->
                        Stream.ofNullable(
                                group.partitions()
                                        .get(event.partitionId())
                                        .failedStreams()
                                        .find(event.stream())))
                .toList();
    }

    /**
     * Voids each release in a partition that has moved to a consumer on another node. The token
     * then has no effect in that partition either.
     *
     * <p>The new owner receives the released event anyway. Applying the release would restart the
     * partition, and so discard the acknowledgements that the other node has not stored yet.
     */
    List<RejectedEvent> voidingLateReleases(
            List<RejectedEvent> rejected, GroupMember member, ConsumerGroup group) {
        MemberState namesake = namesakeOf(member, group);
        List<RejectedEvent> result = new ArrayList<>();
        for (RejectedEvent each : rejected) {
            UUID ownerId = group.partitions().get(each.request().partitionId()).owner();
            MemberState owner = ownerId == null ? null : group.memberOf(ownerId);
            boolean hasMoved = owner != null && !owner.equals(namesake) && !liveness.isHere(owner);
            result.add(
                    hasMoved && each.request().isRelease()
                            ? new RejectedEvent(
                                    each.request(), /* event= */ null, OptionalLong.empty())
                            : each);
        }
        return result;
    }

    /** Returns the stored member of the same polling consumer, or null. */
    static @Nullable MemberState namesakeOf(GroupMember member, ConsumerGroup group) {
        return member instanceof PollingGroupMember
                ? PollingGroupMember.find(member.name(), group)
                : null;
    }

    boolean hasFilterOf(GroupMember member, ConsumerGroup group) {
        return group.filter().equals(member.filter())
                && stream.options().filter().hasErasures() == member.filterOptions().hasErasures();
    }

    /** Returns true unless the member's filter conflicts with that of another live member. */
    boolean admits(GroupMember member, ConsumerGroup group) {
        MemberState namesake = namesakeOf(member, group);
        return hasFilterOf(member, group)
                || member.filterOptions().version() > stream.options().filter().version()
                || group.members().stream()
                        .noneMatch(other -> !other.equals(namesake) && liveness.isUp(other));
    }

    /** Returns true if the member would replace the group's filter with one of a lower version. */
    boolean rollsBack(GroupMember member, ConsumerGroup group) {
        return !hasFilterOf(member, group)
                && member.filterOptions().version() < stream.options().filter().version();
    }

    /** Adds a member that the group {@link #admits}. A new filter removes all other members. */
    ConsumerGroup with(GroupMember member, ConsumerGroup group) {
        boolean keepsFilter = hasFilterOf(member, group);
        boolean wasOnTrial = stream.options().isOnTrial();
        trial.onJoin(member, group, keepsFilter);
        FilterOptions known = stream.options().filter();
        FilterOptions wanted = member.filterOptions();
        FilterRollbackHistory history = stream.options().history();
        stream.setOptions(
                stream.options()
                        .with(
                                keepsFilter
                                        ? history.reaching(wanted.version())
                                        : history.replacing(
                                                group, known, wasOnTrial, wanted.version()))
                        .startedWith(
                                keepsFilter && known.version() > wanted.version()
                                        ? known
                                        : wanted));
        ConsumerGroup next =
                keepsFilter ? group : history.rewound(group.withFilter(member.filter()));
        MemberState namesake = namesakeOf(member, next);
        return namesake == null
                ? next.with(liveness.stateOf(member), member.filter())
                : next.replaceMember(namesake.id(), liveness.stateOf(member), member.filter());
    }

    /**
     * Applies the token of a joining member. After a restore, the token's sequences could refer to
     * other events. The token therefore applies only if the server that issued it has run without
     * interruption, which rules out a restore.
     */
    ConsumerGroup with(Acknowledgement ack, ConsumerGroup group) {
        if (!trial.allowsProgress(ack)) {
            return group;
        }
        MemberState issuer = group.memberOf(ack.member());
        boolean isTimely = issuer != null && liveness.isUp(issuer);
        ConsumerGroup timely =
                isTimely
                        ? group.applyRetryProgress(
                                        ack.retryProgress(group, stream.clock().millis()))
                                .advanceCheckpoints(ack.member(), ack.validCheckpoints(group))
                        : group;
        ConsumerGroup next = timely;
        if (liveness.isRunning(ack.incarnation())) {
            next =
                    isTimely
                            ? next
                            : next.applyRetryProgress(
                                    ack.retryProgress(next, stream.clock().millis()));
            for (PartitionAck receipt :
                    ack.verifiedPartitionAcks(
                            stream.node(),
                            each -> !timely.advanceCheckpoints(each).equals(timely))) {
                next = next.advanceCheckpoints(receipt);
            }
        }
        return next;
    }
}
