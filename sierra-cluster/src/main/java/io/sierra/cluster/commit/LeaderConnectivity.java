package io.sierra.cluster.commit;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Reports whether this node is in contact with the partition leaders, so that a subscription can
 * tell a quiet partition from an isolated node. Thread-safe.
 */
public interface LeaderConnectivity {
    /** Result of {@link #firstUnreachablePartition} if the node receives all new events. */
    int COMPLETE = -1;

    /** The connectivity of a standalone node, which is always complete. */
    LeaderConnectivity ALONE =
            new LeaderConnectivity() {
                @Override
                public int firstUnreachablePartition(int[] partitionIds) {
                    return COMPLETE;
                }

                @Override
                public Duration isolationTimeout() {
                    return Duration.ofDays(1);
                }
            };

    /** Returns the id of a partition whose new events this node may miss, or {@link #COMPLETE}. */
    int firstUnreachablePartition(int[] partitionIds);

    /** Returns true if this node leads a partition, or is in contact with its leader. */
    default boolean isLeaderReachable(int partitionId) {
        return firstUnreachablePartition(new int[] {partitionId}) == COMPLETE;
    }

    /** Returns the nodes with replicas that this node is in contact with, itself included. */
    default List<Integer> reachableNodes() {
        return List.of();
    }

    /** Returns true if this node is in contact with a majority of the cluster, itself included. */
    default boolean isMajorityReachable() {
        return true;
    }

    /** Returns true if this node has heard no majority for {@link #isolationTimeout}. */
    default boolean isIsolated() {
        return false;
    }

    /**
     * Returns a future that completes when this node first hears a majority or is cut off. Until
     * then, its data can be of any age.
     */
    default CompletableFuture<Void> initialConnectivity() {
        return CompletableFuture.completedFuture(null);
    }

    /** Returns how long this node may be isolated before subscriptions with heartbeats fail. */
    Duration isolationTimeout();
}
