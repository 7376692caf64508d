package io.sierra.cluster.partition;

/**
 * Search for the first entry in which the log of a leader differs from what is confirmed here (rule
 * A9). Refusals tell the leader where to go on, so that each answer halves the range.
 */
final class Divergence {
    private final long term;

    /** Last index up to which the logs are known to be the same. */
    private long same;

    /** First index from which on they are known to differ. */
    private long different;

    /**
     * Begins the search with a known difference.
     *
     * @param term of the leader
     * @param index at which the logs differ, not necessarily the first one
     */
    Divergence(long term, long index) {
        this.term = term;
        this.different = index;
    }

    /** Whether the search is about the log of the leader of this term. */
    boolean isOf(long leadersTerm) {
        return term == leadersTerm;
    }

    /** Compares what the leader has sent with the log of this replica. */
    void compare(Message.Append append, ReplicaLog log) {
        long index = append.previous().index();
        compare(index, append.previous().term(), log);
        for (ReplicaLog.Entry entry : append.entries()) {
            index += entry.span(); // X5
            compare(index, entry.term(), log);
        }
    }

    private void compare(long index, long leadersTermThere, ReplicaLog log) {
        if (index > same && index < different) {
            if (log.termAt(index) == leadersTermThere) {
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

    /** Whether {@link #start} is known to differ. */
    boolean isFound() {
        return start() == different;
    }

    /** Index after which the leader should go on. */
    long next() {
        return same + (different - same) / 2;
    }
}
