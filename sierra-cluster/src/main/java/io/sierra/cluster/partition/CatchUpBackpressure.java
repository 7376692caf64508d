package io.sierra.cluster.partition;

import java.util.List;

/**
 * Lets a follower that is catching up decline old log entries while its disk space is short (rule
 * S5). The follower treats the APPEND message as a heartbeat, so the leader sends the entries again
 * later.
 */
final class CatchUpBackpressure {
    private CatchUpBackpressure() {}

    /** Returns the entries that the follower should store now: all or none. */
    static List<ReplicaLog.Entry> admitted(
            ReplicationMessage.Append append, Member self, ReplicaLog log) {
        List<ReplicaLog.Entry> entries = append.entries();
        long previous = append.previous().index();
        if (entries.isEmpty() || previous >= append.watermark()) {
            return entries;
        }
        List<Member> voters = log.configuration().voters();
        boolean isVoter = voters.contains(self);
        boolean isNearlyComplete = append.watermark() - previous < LeaderState.NEARLY_COMPLETE;
        if (isVoter && isNearlyComplete) {
            return entries;
        }
        // A member becomes a voter before it learns so, and a second voter is part of every quorum.
        boolean isUrgent =
                isVoter
                        || (isNearlyComplete && voters.size() <= 1)
                        || DurableReplicaState.lastIndexOf(previous, entries) >= append.watermark();
        return log.hasDiskSpaceForCatchUp(entries, isUrgent) ? entries : List.of();
    }
}
