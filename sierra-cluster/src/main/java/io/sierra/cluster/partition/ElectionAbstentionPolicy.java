package io.sierra.cluster.partition;

import static io.sierra.cluster.partition.ReplicaClock.NEVER;

import java.util.HashSet;
import java.util.Set;

/**
 * Keeps a replica from voting or campaigning if it lost the tail of its log to corruption, so that
 * a repair had to guess where the log ended. It abstains only while the intact voters can form a
 * majority without it (rule L7).
 */
final class ElectionAbstentionPolicy {
    /** How long voters without a leader wait for the remaining voters, which may be gone. */
    private static final long MAX_WAIT_MILLIS = 60_000;

    private final Member self;
    private final ReplicaLog log;
    private final ReplicaClock clock;
    private final Set<Member> othersWithGuessedEnd = new HashSet<>();
    private long leaderlessSinceMillis = NEVER;

    ElectionAbstentionPolicy(Member self, ReplicaLog log, ReplicaClock clock) {
        this.self = self;
        this.log = log;
        this.clock = clock;
    }

    /** Returns true if this replica must neither vote nor campaign. */
    boolean isActive() {
        if (log.firstEstimatedLostIndex() == 0
                || (leaderlessSinceMillis != NEVER
                        && clock.now() - leaderlessSinceMillis >= MAX_WAIT_MILLIS)) {
            return false;
        }
        VoterConfiguration configuration = log.configuration();
        long intact =
                configuration.voters().stream()
                        .filter(it -> !it.equals(self) && !othersWithGuessedEnd.contains(it))
                        .count();
        return intact >= configuration.majority();
    }

    /** Returns the log end for a pre-vote response, in which a guessed end has the term -1. */
    TermIndex reportedEnd() {
        return log.firstEstimatedLostIndex() == 0
                ? log.end()
                : new TermIndex(-1, log.end().index());
    }

    void onReportedEnd(Member voter, TermIndex end) {
        if (end.term() < 0) {
            othersWithGuessedEnd.add(voter);
        }
    }

    /** Starts the wait, because another voter has no leader. */
    void onLeaderMissed() {
        if (leaderlessSinceMillis == NEVER) {
            leaderlessSinceMillis = clock.now();
        }
    }

    void onLeaderHeard() {
        leaderlessSinceMillis = NEVER;
    }
}
