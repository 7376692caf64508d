package io.sierra.server.groups;

import io.sierra.cluster.membership.Capability;
import io.sierra.server.groups.Group.Member;
import io.sierra.server.groups.internal.ConsumerGroup;
import io.sierra.server.groups.internal.FailedStream;
import io.sierra.server.groups.internal.FilterOptions;
import io.sierra.server.groups.internal.NamedMember;
import io.sierra.server.groups.internal.NamedMember.Acknowledgement;
import io.sierra.server.groups.internal.Receipt;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Applies the filter and the token of a joining member to a group, within a change of the stream.
 */
record GroupAdmission(GroupStateStream stream, MemberLivenessChecker liveness, FilterTrial trial) {
    private static final Duration HANDOVER_CHECK_INTERVAL = Duration.ofMillis(10);
    private static final int MAX_HANDOVER_CHECKS = 100;

    /**
     * Gives a consumer's previous node time to store the checkpoints of the revoked partitions,
     * which a token of release 0.7.0 omits. Call before the change that adds the member.
     */
    void awaitHandover(NamedMember member) throws IOException {
        for (int i = 0; i < MAX_HANDOVER_CHECKS && lacksRevokedPartitions(member); i++) {
            stream.clock().sleep(HANDOVER_CHECK_INTERVAL);
            stream.refresh();
        }
    }

    private boolean lacksRevokedPartitions(NamedMember member) {
        ConsumerGroup group = stream.group();
        if (group == null) {
            return false;
        }
        Acknowledgement ack = member.acknowledgementFor(group, stream.options().filter());
        if (ack == null) {
            return false;
        }
        Member issuer = group.memberOf(ack.member());
        return issuer != null
                && !liveness.isHere(issuer)
                && liveness.isUp(issuer)
                && liveness.isOnNodeWithout(issuer, Capability.RELEASED_EVENTS)
                && !ack.positionsIn(group)
                        .keySet()
                        .containsAll(group.partitionsToMove(issuer.id()));
    }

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
                                        .failed()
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
        Member namesake = namesakeOf(member, group);
        List<RejectedEvent> result = new ArrayList<>();
        for (RejectedEvent each : rejected) {
            UUID ownerId = group.partitions().get(each.request().partitionId()).owner();
            Member owner = ownerId == null ? null : group.memberOf(ownerId);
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
    static @Nullable Member namesakeOf(GroupMember member, ConsumerGroup group) {
        return member instanceof NamedMember ? NamedMember.find(member.name(), group) : null;
    }

    boolean hasFilterOf(GroupMember member, ConsumerGroup group) {
        return group.filter().equals(member.filter())
                && stream.options().filter().hasErasures() == member.filterOptions().hasErasures();
    }

    /** Returns true unless the member's filter conflicts with that of another live member. */
    boolean admits(GroupMember member, ConsumerGroup group) {
        Member namesake = namesakeOf(member, group);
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
        FilterHistory history = stream.options().history();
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
        Member namesake = namesakeOf(member, next);
        return namesake == null
                ? next.with(liveness.stateOf(member), member.filter())
                : next.replaced(namesake.id(), liveness.stateOf(member), member.filter());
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
        Member issuer = group.memberOf(ack.member());
        boolean isTimely = issuer != null && liveness.isUp(issuer);
        ConsumerGroup timely =
                isTimely
                        ? group.advanced(ack.progressIn(group, stream.clock().millis()))
                                .moved(ack.member(), ack.positionsIn(group))
                        : group;
        ConsumerGroup next = timely;
        if (liveness.isRunning(ack.incarnation())) {
            next = isTimely ? next : next.advanced(ack.progressIn(next, stream.clock().millis()));
            for (Receipt receipt :
                    ack.verifiedReceipts(
                            stream.node(), each -> !timely.moved(each).equals(timely))) {
                next = next.moved(receipt);
            }
        }
        return next;
    }
}
