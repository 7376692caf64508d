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

/** State of a leader in its term: the progress of each member, and what follows from that. */
final class Leadership implements Role {
    /** Size of about one message. */
    private static final long FIRST_WINDOW_BYTES = 1 << 15;

    private static final long MAX_WINDOW_BYTES = 1 << 20;

    /** Index of the entry that began it: clients are served once that is confirmed. */
    final long startIndex;

    /** Durable end of this node's own log; it counts like any other copy (rule K1). */
    long ownMatch;

    /** The last round that was sent. */
    Message.Round round;

    /** Time of the last check of the followers. */
    long watchedAtMillis = Long.MIN_VALUE / 2;

    /** Earliest time at which the preferred leader is asked to take over. */
    long nextHandOver;

    /** Next leader while new appends are held back for the hand-over; else null. */
    @Nullable Member successor;

    /** Time until which they are held back. */
    long heldUntil;

    /** Whether a request waits for a round that begins now (rule C5). */
    boolean isRoundWanted;

    /** Members without this one, in the order of their nodes. */
    private List<Progress> members = List.of();

    /** Members that have lost data, whether or not they are still sent the log (rule A8). */
    private final Set<Member> forgetful = new HashSet<>();

    /** Replication progress of a member. */
    static final class Progress {
        final Member member;

        /** Index up to which the member's durable log equals the leader's. */
        long match;

        /** Number of the last round that began before the leader knew of {@link #match}. */
        long matchRound;

        /** Index of the entry to be sent next; runs ahead of {@link #match}. */
        long next;

        /** The watermark that it was told last. */
        long toldWatermark = -1;

        /** The last round that it has answered. */
        Message.Round echoed;

        /** Number of the last round that it was sent. */
        private long asked;

        /** Time of the first message since it had answered all earlier ones. */
        private long askedAtMillis;

        /** Round of the last step back. Refusals of earlier rounds are about messages before it. */
        long steppedBackAt;

        /** Target of the last step back; the same one again means that nothing was stored. */
        long steppedBackTo;

        /** Time until which it gets heartbeats alone. */
        long restsUntil = Long.MIN_VALUE;

        /** Whether it lacks entries that it had acknowledged: its incarnation is over (rule A8). */
        boolean hasLostData;

        /** Messages with entries that are not answered yet, the oldest first. */
        private final Deque<Sent> sent = new ArrayDeque<>();

        private long sentBytes;

        /**
         * Limit of entries in flight. It grows while answers come soon: a slow member with a long
         * backlog would not hear of new entries for long.
         */
        private long windowBytes = FIRST_WINDOW_BYTES;

        private record Sent(long lastIndex, long bytes) {}

        /** Notes that it is sent a message in this round. */
        void ask(long round, long nowMillis) {
            if (echoed.number() >= asked) {
                askedAtMillis = nowMillis;
            }
            asked = round;
        }

        /** Whether it has owed an answer since before this time. */
        boolean isSilentSince(long millis) {
            return echoed.number() < asked
                    && Math.max(askedAtMillis, echoed.sentAtMillis()) < millis;
        }

        /** Whether it has everything up to this entry, and was told this watermark. */
        boolean knows(long lastIndex, long watermark) {
            return match == lastIndex && toldWatermark == watermark;
        }

        /** Notes that these entries are in flight. */
        void sent(List<ReplicaLog.Entry> entries) {
            if (!entries.isEmpty()) {
                long bytes = 0;
                for (ReplicaLog.Entry entry : entries) {
                    next += entry.span(); // X5
                    bytes += entry.lengthBytes();
                }
                sent.addLast(new Sent(next - 1, bytes));
                sentBytes += bytes;
            }
        }

        /**
         * Forgets messages up to {@link #match}, which the member has, and adapts the window.
         *
         * @param isSoon whether its answer came quickly
         */
        void received(boolean isSoon) {
            while (!sent.isEmpty() && sent.getFirst().lastIndex <= match) {
                long bytes = sent.removeFirst().bytes;
                sentBytes -= bytes;
                windowBytes += isSoon ? bytes : -bytes / 2;
            }
            windowBytes = Math.clamp(windowBytes, FIRST_WINDOW_BYTES, MAX_WINDOW_BYTES);
            next = Math.max(next, match + 1);
        }

        /** Marks everything from this index on to be sent again. */
        void stepBackTo(long index) {
            next = index;
            sent.clear();
            sentBytes = 0;
        }

        /** Whether no more entries may be in flight. */
        boolean isWindowFull() {
            return sentBytes >= windowBytes;
        }

        Progress(Member member, long next, Message.Round echoed) {
            this.member = member;
            this.next = next;
            this.echoed = echoed;
        }
    }

    Leadership(long startIndex, long nowMillis) {
        this.startIndex = startIndex;
        this.round = new Message.Round(0, nowMillis);
    }

    /** Members that the log is sent to, in a fixed order. */
    List<Progress> members() {
        return members;
    }

    @Nullable Progress of(Member member) {
        for (Progress progress : members) { // there are few
            if (progress.member.equals(member)) {
                return progress;
            }
        }
        return null;
    }

    /** Sets the members that the log is sent to from now on. */
    void setMembers(List<Member> wanted, long next) {
        List<Progress> changed = new ArrayList<>();
        for (Member member : wanted) {
            Progress known = of(member);
            Progress progress = known == null ? new Progress(member, next, round) : known;
            progress.hasLostData = forgetful.contains(member);
            changed.add(progress);
        }
        changed.sort(Comparator.comparingInt(progress -> progress.member.node()));
        members = List.copyOf(changed);
    }

    /** Notes that a member has lost data. */
    void onLostData(Progress progress) {
        progress.hasLostData = true;
        forgetful.add(progress.member);
    }

    /** Whether any member has lost data (rule A8). */
    boolean hasAnyLostData() {
        for (Progress progress : members) {
            if (progress.hasLostData) {
                return true;
            }
        }
        return false;
    }

    void beginRound(long nowMillis) {
        round = new Message.Round(round.number() + 1, nowMillis);
        isRoundWanted = false;
    }

    /** Last index that a majority of the voters has on disk. */
    long majorityIndex(Configuration configuration, Member self) {
        long[] matches = new long[configuration.voters().size()];
        for (int i = 0; i < matches.length; i++) {
            matches[i] = matchOf(configuration.voters().get(i), self);
        }
        Arrays.sort(matches);
        return matches[matches.length - configuration.majority()];
    }

    /** Last index that all members are known to have. */
    long sharedIndex() {
        long shared = Long.MAX_VALUE;
        for (Progress progress : members) {
            shared = Math.min(shared, progress.match);
        }
        return shared;
    }

    private long matchOf(Member voter, Member self) {
        if (voter.equals(self)) {
            return ownMatch;
        }
        Progress progress = of(voter);
        return progress == null || progress.hasLostData ? 0 : progress.match;
    }

    /** Whether a majority has owed no answer since before this time. */
    boolean hearsMajority(long millis, Configuration configuration, Member self) {
        int hearing = 0;
        for (Member voter : configuration.voters()) {
            Progress progress = of(voter);
            boolean isHeard =
                    voter.equals(self) || (progress != null && !progress.isSilentSince(millis));
            hearing += isHeard ? 1 : 0;
        }
        return hearing >= configuration.majority();
    }

    /** Whether a majority has answered this round or a later one. */
    boolean isEchoed(long roundNumber, Configuration configuration, Member self) {
        int echoing = 0;
        for (Member voter : configuration.voters()) {
            echoing += voter.equals(self) || hasEchoed(voter, roundNumber) ? 1 : 0;
        }
        return echoing >= configuration.majority();
    }

    private boolean hasEchoed(Member voter, long roundNumber) {
        Progress progress = of(voter);
        return progress != null && progress.echoed.number() >= roundNumber;
    }
}
