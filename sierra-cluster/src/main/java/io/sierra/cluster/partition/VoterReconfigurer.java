package io.sierra.cluster.partition;

import io.sierra.cluster.partition.LeaderState.MemberProgress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Changes the membership of a partition while the local replica leads. It adds or removes one voter
 * at a time, until the voters match the target placement.
 */
final class VoterReconfigurer {
    private final Member self;
    private final ReplicaLog log;
    private final DurableReplicaState state;
    private final ReplicaClock clock;
    private final LeadershipTransfer transfer;
    private final LogCopyPermit copyPermit;

    /** Target voters, in order of preference; empty if unknown. */
    private List<Member> target = List.of();

    VoterReconfigurer(
            Member self,
            ReplicaLog log,
            DurableReplicaState state,
            ReplicaClock clock,
            LeadershipTransfer transfer,
            LogCopyThrottle copyLimits) {
        this.self = self;
        this.log = log;
        this.state = state;
        this.clock = clock;
        this.transfer = transfer;
        this.copyPermit = new LogCopyPermit(copyLimits);
    }

    void setTarget(List<Member> members) {
        target = List.copyOf(members);
    }

    /**
     * Returns true if the voters are the target voters, and this replica is the preferred leader.
     */
    boolean isSettled() {
        return log.configuration().voters().equals(target) && target.getFirst().equals(self);
    }

    /** Returns true if fewer voters respond than the partition should have. */
    boolean lacksReplica(LeaderState leading) {
        long since = clock.now() - clock.times().election();
        return leading.votersReachableSince(since, log.configuration(), self) < target.size();
    }

    void onStoppedLeading() {
        copyPermit.end();
    }

    /**
     * Sets the members to which the leader replicates: the voters, and the joining members if a
     * copy permit is available. Joining members that have never answered may be cloning, so they
     * give up the permit, but still get heartbeats (rule N6). A new disk joins only after the
     * removal of its predecessor has been written (rule M5).
     */
    void setMembers(LeaderState leading) {
        List<Member> members = new ArrayList<>(log.configuration().voters());
        List<Member> joining =
                target.stream().filter(member -> !hasVoterOn(member.node())).toList();
        if (joining.isEmpty()) {
            copyPermit.end();
            leading.isCopySuspended = false;
        } else if (joining.stream().allMatch(member -> isFirstAnswerOverdue(leading, member))) {
            copyPermit.end();
            leading.isCopySuspended = true;
        } else if (copyPermit.take(clock.now(), isShort(), copiedBy(joining, leading))) {
            leading.isCopySuspended = false;
        }
        if (copyPermit.isHeld() || leading.isCopySuspended) {
            members.addAll(joining);
        }
        members.remove(self);
        // The members of a new partition are known to have empty logs.
        leading.setMembers(
                members, log.configuration().serveFrom() > 0 && isShort() ? 1 : leading.startIndex);
    }

    private boolean hasVoterOn(int node) {
        return log.configuration().voters().stream().anyMatch(voter -> voter.node() == node);
    }

    private boolean isFirstAnswerOverdue(LeaderState leading, Member member) {
        MemberProgress progress = leading.of(member);
        return progress != null
                && !progress.hasAnswered()
                && progress.isSilentSince(clock.now() - clock.times().election());
    }

    private boolean isShort() {
        return log.end().index() < LeaderState.NEARLY_COMPLETE && log.oldSegmentNumberOf(1) < 0;
    }

    private static long copiedBy(List<Member> joining, LeaderState leading) {
        long copied = 0;
        for (Member member : joining) {
            MemberProgress progress = leading.of(member);
            copied += progress == null ? 0 : progress.match;
        }
        return copied;
    }

    /**
     * Makes one configuration change towards the target voters (rules M2, M4, M5); returns true if
     * a CONFIG entry was written.
     */
    boolean changeMembers(LeaderState leading, VoterConfiguration configuration) {
        boolean isReached =
                configuration.voters().equals(target)
                        && configuration.serveFrom() <= target.size()
                        && !leading.hasAnyLostData()
                        && !log.isConfigurationLost();
        if (isReached
                || target.isEmpty()
                || state.commitIndex() < leading.startIndex
                || !state.isConfigurationCommitted()) {
            return false;
        }
        setMembers(leading); // a copy permit may be available by now
        List<Member> voters = nextVoters(leading, configuration.voters());
        VoterConfiguration next = configuration.next(voters, target.size());
        if (next.equals(configuration) && !log.isConfigurationLost()) { // rule L5
            return false;
        }
        if (!voters.contains(self)) {
            transfer.leave(leading, target.getFirst());
            return false;
        }
        assert differences(voters, configuration.voters()) <= 1
                : "M2c: " + configuration + " -> " + next;
        if (!log.writeConfiguration(state.promised(), next)) {
            return false;
        }
        setMembers(leading);
        return true;
    }

    private static long differences(List<Member> some, List<Member> others) {
        return some.size() + others.size() - 2 * some.stream().filter(others::contains).count();
    }

    /** Returns the next voter list, which differs by one member or only in order (rule M2c). */
    private List<Member> nextVoters(LeaderState leading, List<Member> voters) {
        List<Member> next = new ArrayList<>(voters);
        for (Member voter : voters) {
            if (isObsolete(leading, voter)) {
                next.remove(voter);
                return next;
            }
        }
        boolean isComplete = true;
        for (Member wanted : target) {
            if (!voters.contains(wanted)) {
                if (leading.isReady(wanted, LeaderState.NEARLY_COMPLETE)
                        && canFinishCopy(Objects.requireNonNull(leading.of(wanted)))) {
                    next.add(wanted);
                    return next; // add one member at a time
                }
                isComplete = false;
            }
        }
        if (!isComplete) {
            return next;
        }
        for (Member voter : voters) {
            if (!target.contains(voter) && !voter.equals(self)) {
                next.remove(voter);
                return next;
            }
        }
        return target; // may exclude this replica, which leaves last
    }

    /**
     * Returns true if a member has answered, and lacks only recent entries, none of them lost
     * (rules M4, M8, N6).
     */
    private boolean canFinishCopy(MemberProgress progress) {
        return progress.hasAnswered()
                && progress.match >= log.acceptedLossUpperBound()
                && log.oldSegmentNumberOf(progress.match + 1) < 0;
    }

    /** Returns true if the voter has lost data or its node has a new incarnation (rule M5). */
    private boolean isObsolete(LeaderState leading, Member voter) {
        MemberProgress progress = leading.of(voter);
        return (progress != null && isToBeReplaced(leading, progress))
                || target.stream()
                        .anyMatch(wanted ->
                                wanted.node() == voter.node()
                                        && wanted.incarnation() != voter.incarnation());
    }

    /**
     * Returns true if a member has lost data and the other voters can form a quorum without it
     * (rule A8). Otherwise its vote is still needed, and the next leader accepts the member as it
     * is.
     */
    private boolean isToBeReplaced(LeaderState leading, MemberProgress progress) {
        if (!progress.hasLostData) {
            return false;
        }
        List<Member> others = new ArrayList<>(log.configuration().voters());
        others.remove(progress.member);
        long ready =
                others.stream()
                        .filter(voter ->
                                voter.equals(self)
                                        || leading.isReady(voter, LeaderState.NEARLY_COMPLETE))
                        .count();
        return ready > others.size() / 2;
    }
}
