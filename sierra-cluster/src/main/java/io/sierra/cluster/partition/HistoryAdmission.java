package io.sierra.cluster.partition;

import java.util.List;

/**
 * Lets a follower pause the copy of history while its disk space is short (rule S5). The follower
 * treats the APPEND as a heartbeat, so a leader of any release sends the entries again later.
 */
final class HistoryAdmission {
    private HistoryAdmission() {}

    /** Returns the entries that the follower should store now: all or none. */
    static List<ReplicaLog.Entry> admitted(Message.Append append, Member self, ReplicaLog log) {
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
                        || DurableState.lastIndexOf(previous, entries) >= append.watermark();
        return log.admitsHistory(entries, isUrgent) ? entries : List.of();
    }
}
