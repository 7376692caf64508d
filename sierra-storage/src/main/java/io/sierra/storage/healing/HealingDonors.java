package io.sierra.storage.healing;

import io.sierra.storage.segment.EncodedEntry;
import java.io.IOException;
import java.util.List;

/**
 * Access to the other replicas of a partition (the <i>donors</i>), from which a node fetches log
 * entries to replace its corrupt ones.
 */
public interface HealingDonors {
    /**
     * Asks for an entry and its predecessors.
     *
     * @param digest selects among several entries with the same index (rule D4)
     * @param firstIndex the lowest index that is wanted
     */
    record Request(int partitionId, long logIndex, int digest, long firstIndex) {}

    /**
     * A donor's intact entries, which the receiver must verify.
     *
     * @param entries consecutive entries, newest first; empty if the donor lacks the requested
     *     entry
     * @param firstUncompactedTombstone the entries reflect all tombstones with lower numbers
     */
    record Reply(List<EncodedEntry> entries, long firstUncompactedTombstone) {}

    /**
     * Returns the other nodes that may have entries of a partition, in the order in which to ask.
     */
    List<Integer> nodesFor(int partitionId) throws IOException;

    /** Returns true if the other replicas of a partition cannot form a quorum now. */
    default boolean isQuorumUnavailable(int partitionId) {
        return false;
    }

    /** Asks one node, and waits for its reply. Throws if the node cannot answer now. */
    Reply fetch(int node, Request request) throws IOException;
}
