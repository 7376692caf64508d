package io.sierra.cluster.partition;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The state that a partition's leader keeps during its term, including the replication progress of
 * each replica.
 */
final class LeaderState implements ReplicaRole {
    /** A member that lags by fewer entries than this may become a voter or the leader. */
    static final long NEARLY_COMPLETE = 1_000;

    /** Initial and minimum flow-control window: about one message. */
    private static final long FIRST_WINDOW_BYTES = 1 << 15;

    private static final long MAX_WINDOW_BYTES = 1 << 20;

    private final ReplicaLog log;
    private final ReplicaClock clock;

    /** Index of this term's START entry. Clients are served once that entry is committed. */
    final long startIndex;

    /** Durable end of the leader's own log, which counts like any other replica (rule K1). */
    long ownMatch;

    /** The leader's most recent broadcast round of APPEND messages. */
    ReplicationMessage.Round round;

    long checkedAtMillis = ReplicaClock.NEVER;

    /** Earliest time at which the preferred leader is asked to take over. */
    long nextHandOver;

    /** Target of a leadership transfer, during which new appends are held back; else null. */
    @Nullable Member successor;

    /** Time until which appends are held back for the leadership transfer. */
    long heldUntil;

    /** Whether a request needs a new heartbeat round to verify the leadership (rule C5). */
    boolean isRoundWanted;

    /** Whether joining members get only heartbeats, because the copy permit was released (N6). */
    boolean isCopySuspended;

    /** Progress of all members except the leader, ordered by node index. */
    private List<MemberProgress> members = List.of();

    private final Set<Member> membersWithDataLoss = new HashSet<>();

    static final class MemberProgress {
        final Member member;
        final LostEntryFetcher relay = new LostEntryFetcher();

        /** Whether replication to the member started at the first entry of the log. */
        final boolean isPresumedEmpty;

        /** Index up to which the member's durable log equals the leader's. */
        long match;

        /** The last heartbeat round that started before the leader learned of {@link #match}. */
        long matchRound;

        /** Index of the entry to be sent next; runs ahead of {@link #match}. */
        long next;

        /** The last index of the member's log, matching or not; -1 until its first ACK. */
        long last = -1;

        long sentCommitIndex = -1;

        /** The last heartbeat round that the member has acknowledged. */
        ReplicationMessage.Round echoed;

        /** Number of the last heartbeat round sent to the member. */
        private long sentRound;

        /** When the leader began to wait for the member's outstanding acknowledgement. */
        private long waitingSinceMillis;

        private long lastSentMillis;

        /** When {@link #echoed} arrived. */
        private long echoedAtMillis = Long.MIN_VALUE;

        /** Heartbeat round in which {@link #next} was last rewound; older rejections are stale. */
        long rewindRound;

        /** Index to which {@link #next} was last rewound; a repeat means nothing was stored. */
        long rewindIndex;

        /** Time until which the member is sent only heartbeats. */
        long throttledUntil = Long.MIN_VALUE;

        /** Whether the member lost acknowledged entries, which ends its incarnation (rule A8). */
        boolean hasLostData;

        /**
         * Whether the member has rejected old entries, and gets single entries until it stores one.
         */
        boolean isProbing;

        /** Unacknowledged messages with entries, oldest first. */
        private final Deque<InFlightBatch> sent = new ArrayDeque<>();

        private long sentBytes;

        /** Limit on bytes in flight; grows only on prompt ACKs, to keep backlogs short. */
        private long windowBytes = FIRST_WINDOW_BYTES;

        private record InFlightBatch(long lastIndex, long bytes) {}

        boolean hasAnswered() {
            return last >= 0;
        }

        /** Returns true if this member may have the next entry that another member lacks (L2). */
        boolean mayBeAheadOf(MemberProgress other) {
            return !hasAnswered() || next > other.next || (last >= other.next && last > other.last);
        }

        /** Records that the member is sent a message in the given heartbeat round. */
        void onRoundSent(long round, long nowMillis) {
            if (echoed.number() >= sentRound) {
                waitingSinceMillis = nowMillis;
            }
            sentRound = round;
            lastSentMillis = nowMillis;
        }

        void onEchoed(ReplicationMessage.Round round, long nowMillis) {
            if (round.number() > echoed.number()) {
                echoed = round;
                echoedAtMillis = nowMillis;
            }
        }

        /** Returns true if the leader has waited since before this time, without any response. */
        boolean isSilentSince(long millis) {
            return echoed.number() < sentRound
                    && Math.max(waitingSinceMillis, echoedAtMillis) < millis;
        }

        /**
         * Returns true if an unanswered message was sent after this time, and may only be queued.
         */
        boolean hasMessageInFlightSince(long millis) {
            return echoed.number() < sentRound && lastSentMillis > millis;
        }

        /** Returns true if the member has all entries and has been sent the commit index. */
        boolean isUpToDate(long lastIndex, long commitIndex) {
            return match == lastIndex && sentCommitIndex == commitIndex;
        }

        void sent(List<ReplicaLog.Entry> entries) {
            if (!entries.isEmpty()) {
                long bytes = 0;
                for (ReplicaLog.Entry entry : entries) {
                    next += entry.indexCount(); // an expired range spans several indexes (X5)
                    bytes += entry.lengthBytes();
                }
                sent.addLast(new InFlightBatch(next - 1, bytes));
                sentBytes += bytes;
            }
        }

        /** Drops the in-flight messages up to {@link #match} and adapts the window. */
        void received(boolean isPrompt) {
            while (!sent.isEmpty() && sent.getFirst().lastIndex <= match) {
                long bytes = sent.removeFirst().bytes;
                sentBytes -= bytes;
                windowBytes += isPrompt ? bytes : -bytes / 2;
            }
            windowBytes = Math.clamp(windowBytes, FIRST_WINDOW_BYTES, MAX_WINDOW_BYTES);
            next = Math.max(next, match + 1);
        }

        /** Moves the send position back, so that all entries from {@code index} are resent. */
        void rewindTo(long index) {
            next = index;
            sent.clear();
            sentBytes = 0;
        }

        boolean isWindowFull() {
            return sentBytes >= (isProbing ? 1 : windowBytes);
        }

        MemberProgress(Member member, long next, ReplicationMessage.Round echoed) {
            this.member = member;
            this.next = next;
            this.isPresumedEmpty = next == 1;
            this.echoed = echoed;
        }
    }

    /** Starts a term whose START entry is the last entry of the log. */
    LeaderState(ReplicaLog log, ReplicaClock clock) {
        this.log = log;
        this.clock = clock;
        this.startIndex = log.end().index();
        this.round = new ReplicationMessage.Round(0, clock.now());
    }

    /** Returns the members to which the log is replicated, in a fixed order. */
    List<MemberProgress> members() {
        return members;
    }

    @Nullable MemberProgress of(Member member) {
        for (MemberProgress progress : members) { // a linear search suffices for so few members
            if (progress.member.equals(member)) {
                return progress;
            }
        }
        return null;
    }

    /** Sets the members to which the log is replicated, keeping any known progress. */
    void setMembers(List<Member> wanted, long next) {
        List<MemberProgress> changed = new ArrayList<>();
        for (Member member : wanted) {
            MemberProgress known = of(member);
            MemberProgress progress =
                    known == null ? new MemberProgress(member, next, round) : known;
            progress.hasLostData = membersWithDataLoss.contains(member);
            changed.add(progress);
        }
        changed.sort(Comparator.comparingInt(progress -> progress.member.node()));
        members = List.copyOf(changed);
    }

    void onLostData(MemberProgress progress) {
        progress.hasLostData = true;
        membersWithDataLoss.add(progress.member);
    }

    boolean hasAnyLostData() {
        for (MemberProgress progress : members) {
            if (progress.hasLostData) {
                return true;
            }
        }
        return false;
    }

    /** Returns true if no member has an unanswered message. */
    boolean isAnsweredByAll() {
        return members.stream().noneMatch(progress -> progress.isSilentSince(Long.MAX_VALUE));
    }

    boolean isReachable(MemberProgress progress) {
        return !progress.isSilentSince(clock.now() - 2 * clock.times().roundTrip() / 3);
    }

    /** Returns true if the member is responsive and lags by fewer than {@code maxLag} entries. */
    boolean isReady(Member member, long maxLag) {
        MemberProgress progress = of(member);
        return progress != null
                && !progress.hasLostData
                && isReachable(progress)
                && progress.match + maxLag > log.end().index();
    }

    void beginRound() {
        round = new ReplicationMessage.Round(round.number() + 1, clock.now());
        isRoundWanted = false;
    }

    /** Returns the last index that a quorum has on disk. */
    long majorityIndex(VoterConfiguration configuration, Member self) {
        long[] matches = new long[configuration.voters().size()];
        for (int i = 0; i < matches.length; i++) {
            matches[i] = matchOf(configuration.voters().get(i), self);
        }
        Arrays.sort(matches);
        return matches[matches.length - configuration.majority()];
    }

    /** Returns the last index that all members are known to have. */
    long sharedIndex() {
        long shared = Long.MAX_VALUE;
        for (MemberProgress progress : members) {
            shared = Math.min(shared, progress.match);
        }
        return shared;
    }

    private long matchOf(Member voter, Member self) {
        if (voter.equals(self)) {
            return ownMatch;
        }
        MemberProgress progress = of(voter);
        return progress == null || progress.hasLostData ? 0 : progress.match;
    }

    /** Returns true if a quorum has not been silent since the given time. */
    boolean isMajorityReachable(long millis, VoterConfiguration configuration, Member self) {
        return votersReachableSince(millis, configuration, self) >= configuration.majority();
    }

    /** Counts the voters, including the leader, that have not been silent since the given time. */
    int votersReachableSince(long millis, VoterConfiguration configuration, Member self) {
        int hearing = 0;
        for (Member voter : configuration.voters()) {
            MemberProgress progress = of(voter);
            boolean isReachable =
                    voter.equals(self) || (progress != null && !progress.isSilentSince(millis));
            hearing += isReachable ? 1 : 0;
        }
        return hearing;
    }

    /** Returns true if a quorum has acknowledged the given heartbeat round or a later one. */
    boolean isEchoed(long roundNumber, VoterConfiguration configuration, Member self) {
        int echoing = 0;
        for (Member voter : configuration.voters()) {
            echoing += voter.equals(self) || hasEchoed(voter, roundNumber) ? 1 : 0;
        }
        return echoing >= configuration.majority();
    }

    private boolean hasEchoed(Member voter, long roundNumber) {
        MemberProgress progress = of(voter);
        return progress != null && progress.echoed.number() >= roundNumber;
    }
}
