package io.sierra.cluster.routing;

/**
 * Looks up which node leads a partition, as far as this node knows, so that appends can be
 * forwarded there.
 */
@FunctionalInterface
public interface LeaderLookup {
    /** Sentinel node index: no leader is known. */
    int NONE = -1;

    /** Returns the node index of the leader, or {@link #NONE}. Thread-safe and lock-free. */
    int leaderOf(int partitionId);
}
