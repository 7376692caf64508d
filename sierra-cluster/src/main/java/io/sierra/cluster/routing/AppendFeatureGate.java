package io.sierra.cluster.routing;

import io.sierra.storage.agent.AppendRequest;

/**
 * Holds back an append that needs an optional feature of the storage format, such as erasure, until
 * the responsive nodes have enabled that feature.
 */
@FunctionalInterface
public interface AppendFeatureGate {
    /**
     * Checks an append before each attempt, on both the client's node and the leader. Thread-safe;
     * never blocks.
     *
     * @return false if the append must be retried later
     */
    boolean admits(AppendRequest request, int partitionId);
}
