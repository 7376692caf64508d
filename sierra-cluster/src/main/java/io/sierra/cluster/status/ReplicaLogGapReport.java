package io.sierra.cluster.status;

import io.sierra.storage.segment.SequenceSet;
import java.util.Map;
import java.util.Set;

/**
 * Describes the gaps and the ends of the partition logs on one node, beyond what the cluster status
 * shows. Tools use it to find out which events would be lost if a node with corrupt replicas were
 * replaced.
 *
 * @param gaps the sequences of accepted losses, by partition id
 * @param logEnds by partition id, the local logs without a quorum while a replica is offline
 * @param replacedNodes the nodes that vote in those logs, but now run with another disk
 */
public record ReplicaLogGapReport(
        GapSearch gapSearch,
        Map<Integer, SequenceSet> gaps,
        Map<Integer, LogEnd> logEnds,
        Set<Integer> replacedNodes) {
    /** The inventory of a node without accepted losses, in a cluster without offline replicas. */
    public static final ReplicaLogGapReport INTACT =
            new ReplicaLogGapReport(GapSearch.COMPLETE, Map.of(), Map.of(), Set.of());

    public static final ReplicaLogGapReport PENDING =
            new ReplicaLogGapReport(GapSearch.PENDING, Map.of(), Map.of(), Set.of());

    /** Whether {@link #gaps} lists all accepted losses. */
    public enum GapSearch {
        COMPLETE,
        PENDING
    }

    /**
     * The last intact entry of a log.
     *
     * @param endSequence exclusive; includes events that are not known to be committed
     * @param committedEnd the exclusive end of the committed sequences; 0 if the log is offline
     */
    public record LogEnd(long term, long endSequence, long committedEnd) {
        /** The end of a log that cannot be read: the log may have any event, and proves none. */
        public static final LogEnd UNKNOWN = new LogEnd(0, Long.MAX_VALUE, 0);

        /**
         * Returns the end of the sequences for which this intact log provably has every event that
         * another log has and that may be committed. If both logs end in one term, the shorter log
         * is a prefix of the longer log.
         */
        public long endOfCoveredPrefix(LogEnd other) {
            return term != 0 && term == other.term ? endSequence : committedEnd;
        }
    }

    public SequenceSet gapsOf(int partitionId) {
        return gaps.getOrDefault(partitionId, SequenceSet.NONE);
    }
}
