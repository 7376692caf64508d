package io.sierra.cluster.partition;

import static io.sierra.cluster.partition.ReplicaClock.NEVER;

import io.sierra.cluster.partition.LeaderState.MemberProgress;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Hands a replica's leadership to another voter: to the preferred leader, or because the local node
 * is stopping, leaving or out of disk space (rules H1 to H3, S3).
 */
final class LeadershipTransfer {
    /** A member that lags by fewer entries than this can take over without a long pause. */
    private static final long READY_TO_LEAD = 20;

    /** Interval between leadership transfer attempts when leaving or out of disk space. */
    private static final long LEAVE_WAIT_MILLIS = 1_000;

    private static final long MAX_HAND_OVER_WAITS = 64;

    /** How often a leader repeats its request during one leadership transfer. */
    private static final long HAND_OVER_CHECKS = 15;

    private final Member self;
    private final ReplicaLog log;
    private final ReplicaActions actions;
    private final DurableReplicaState state;
    private final ReplicaClock clock;

    /** Indexes of the nodes whose disks are known to be full. */
    private Set<Integer> fullNodes = Set.of();

    /** Delay before the next transfer to the preferred leader; grows across terms. */
    private long handOverWait;

    /** Earliest time at which a departing leader retries the leadership transfer. */
    private long nextLeave = NEVER;

    LeadershipTransfer(
            Member self,
            ReplicaLog log,
            ReplicaActions actions,
            DurableReplicaState state,
            ReplicaClock clock) {
        this.self = self;
        this.log = log;
        this.actions = actions;
        this.state = state;
        this.clock = clock;
        this.handOverWait = clock.times().handOverWait();
    }

    void setFullNodes(Set<Integer> nodes) {
        fullNodes = Set.copyOf(nodes);
    }

    boolean hasRoom(Member member) {
        return !fullNodes.contains(member.node());
    }

    /** Returns true if too few voters have disk space to commit new entries (rule S4). */
    boolean isMajorityFull() {
        VoterConfiguration configuration = log.configuration();
        return !fullNodes.isEmpty()
                && configuration.voters().stream().filter(this::hasRoom).count()
                        < configuration.majority();
    }

    boolean hearsVoterWithRoom(LeaderState leading) {
        Member candidateLeader = bestSuccessor(leading);
        return candidateLeader != null && hasRoom(candidateLeader);
    }

    void onElected(LeaderState leading) {
        leading.nextHandOver = clock.now() + handOverWait;
    }

    /** Returns when {@link #handOverIfDue} is next due while a transfer is in progress. */
    long dueAt(LeaderState leading) {
        return Math.min(
                leading.heldUntil,
                leading.checkedAtMillis + clock.times().roundTrip() / HAND_OVER_CHECKS);
    }

    /** Starts a transfer to the best successor, unless a transfer is in progress. */
    void handOver(LeaderState leading) {
        if (leading.successor == null) {
            handOverTo(leading, bestSuccessor(leading));
        }
    }

    /** Starts, repeats or abandons a transfer, as part of the leader's periodic checks. */
    void handOverIfDue(LeaderState leading, VoterConfiguration configuration) {
        handOverIfFull(leading);
        Member preferred = configuration.voters().getFirst();
        if (leading.successor == null
                && !preferred.equals(self)
                && hasRoom(preferred)
                && !isMajorityFull()
                && clock.now() >= leading.nextHandOver
                && leading.isReady(preferred, READY_TO_LEAD)) {
            postponeHandOver(leading);
            holdBackFor(leading, preferred);
        }
        if (leading.successor != null && clock.now() >= leading.heldUntil) {
            leading.successor = null; // the transfer timed out, so resume appends
            return;
        }
        askSuccessor(leading);
    }

    /** Transfers leadership if the local disk is full, and keeps leading between attempts (S3). */
    void handOverIfFull(LeaderState leading) {
        if (hasRoom(self)
                || isMajorityFull() // a full quorum may be unable to store promises
                || leading.successor != null
                || clock.now() < nextLeave) {
            return;
        }
        Member candidateLeader = bestSuccessor(leading);
        if (candidateLeader != null
                && hasRoom(candidateLeader)
                && leading.isReady(candidateLeader, LeaderState.NEARLY_COMPLETE)) {
            nextLeave = clock.now() + LEAVE_WAIT_MILLIS;
            handOverTo(leading, candidateLeader);
        }
    }

    /** Transfers leadership before the leader's removal (M2d); rate-limited, as appends stall. */
    void leave(LeaderState leading, Member preferred) {
        if (leading.successor != null || clock.now() < nextLeave) {
            return;
        }
        nextLeave = clock.now() + LEAVE_WAIT_MILLIS;
        if (hasRoom(preferred) && leading.isReady(preferred, READY_TO_LEAD)) {
            handOverTo(leading, preferred);
        } else {
            handOver(leading);
        }
    }

    /** Doubles the delay before the next transfer, so that leadership does not oscillate. */
    private void postponeHandOver(LeaderState leading) {
        handOverWait =
                Math.min(2 * handOverWait, MAX_HAND_OVER_WAITS * clock.times().handOverWait());
        leading.nextHandOver = clock.now() + handOverWait;
    }

    /** Asks the successor to campaign once it has the whole log (rule H3). */
    void askSuccessor(LeaderState leading) {
        MemberProgress progress = leading.successor == null ? null : leading.of(leading.successor);
        if (progress != null && progress.match == log.end().index()) {
            actions.send(progress.member, new ReplicationMessage.Campaign(state.promised()));
        }
    }

    /** Returns the best responsive voter, or null: prefers free space, then the longest log. */
    private @Nullable Member bestSuccessor(LeaderState leading) {
        List<Member> voters = log.configuration().voters();
        return leading.members().stream()
                .filter(progress ->
                        leading.isReachable(progress) && voters.contains(progress.member))
                .max(
                        Comparator.<MemberProgress, Boolean>comparing(
                                        progress -> hasRoom(progress.member))
                                .thenComparingLong(progress -> progress.match))
                .map(progress -> progress.member)
                .orElse(null);
    }

    private void handOverTo(LeaderState leading, @Nullable Member successor) {
        if (successor != null) {
            holdBackFor(leading, successor);
        }
        askSuccessor(leading);
    }

    /** Holds back new appends so that the successor can catch up (rule H2). */
    private void holdBackFor(LeaderState leading, Member successor) {
        assert !successor.equals(self) : "H2: a leader must not hand over to itself";
        leading.successor = successor;
        leading.heldUntil = clock.now() + clock.times().roundTrip();
    }
}
