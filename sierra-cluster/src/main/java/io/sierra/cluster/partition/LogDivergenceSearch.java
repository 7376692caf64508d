package io.sierra.cluster.partition;

/**
 * Binary search for the first entry at which a leader's log differs from the locally committed log
 * (rule A9). Each rejection tells the leader which index to send next.
 */
final class LogDivergenceSearch {
    private final long term;

    /** Last index up to which the logs are known to match. */
    private long same;

    /** First index at which the logs are known to differ. */
    private long different;

    /** Starts the search from any index at which the logs differ, not necessarily the first. */
    LogDivergenceSearch(long term, long index) {
        this.term = term;
        this.different = index;
    }

    /** Returns a search that has already ended at an index. */
    static LogDivergenceSearch foundAt(long term, long index) {
        LogDivergenceSearch search = new LogDivergenceSearch(term, index);
        search.same = index - 1;
        return search;
    }

    /** Returns true if this search concerns the leader of the given term. */
    boolean isOf(long leadersTerm) {
        return term == leadersTerm;
    }

    /** Narrows the range by comparing the leader's entries with the local log. */
    void compare(ReplicationMessage.Append append, ReplicaLog log) {
        long index = append.previous().index();
        compare(index, append.previous().term(), log);
        for (ReplicaLog.Entry entry : append.entries()) {
            index += entry.indexCount(); // an expired range spans several indexes (X5)
            compare(index, entry.isLost() ? -1 : entry.term(), log);
        }
    }

    private void compare(long index, long leadersTermThere, ReplicaLog log) {
        if (index > same && index < different) {
            // A lost entry has no term. It counts as different, so that the report omits no event.
            if (leadersTermThere >= 0 && log.termAt(index) == leadersTermThere) {
                same = index;
            } else {
                different = index;
            }
        }
    }

    /** Index of the first entry that may differ. */
    long start() {
        return same + 1;
    }

    /** Returns true if {@link #start} is known to differ, which ends the search. */
    boolean isFound() {
        return start() == different;
    }

    /** Returns the index after which the leader should send next. */
    long next() {
        return same + (different - same) / 2;
    }
}
