package io.sierra.cluster.routing;

/** Looks up the leader of a partition, as far as this node knows. */
@FunctionalInterface
public interface Leaders {
    /** Sentinel node index: no leader is known. */
    int NONE = -1;

    /** Returns the node index of the leader, or {@link #NONE}. Thread-safe and lock-free. */
    int leaderOf(int partitionId);
}
