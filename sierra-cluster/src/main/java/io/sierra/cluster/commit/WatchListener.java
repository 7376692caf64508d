package io.sierra.cluster.commit;

import java.util.function.IntPredicate;

/**
 * Learns for which partitions consumers wait. Any thread calls the methods, which must not block.
 */
public interface WatchListener {
    /** The listener of a standalone node. */
    WatchListener NONE = new WatchListener() {};

    /** Called after a consumer has begun to wait for a partition, or for one of its streams. */
    default void onWatch(int partitionId) {}

    /** Called after a consumer has begun to wait for an event in any partition. */
    default void onWatchAll() {}

    /** Called periodically with the partitions for which consumers are still waiting. */
    default void renew(IntPredicate isWatched) {}
}
