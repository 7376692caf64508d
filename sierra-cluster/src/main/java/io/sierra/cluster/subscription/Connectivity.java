package io.sierra.cluster.subscription;

import java.time.Duration;

/** Reports whether this node is in contact with the leaders that send new events. Thread-safe. */
public interface Connectivity {
    /** Result of {@link #firstUnheard} if the node receives all new events. */
    int COMPLETE = -1;

    /** The connectivity of a standalone node, which is always complete. */
    Connectivity ALONE =
            new Connectivity() {
                @Override
                public int firstUnheard(int[] partitionIds) {
                    return COMPLETE;
                }

                @Override
                public Duration patience() {
                    return Duration.ofDays(1);
                }
            };

    /** Returns the id of a partition whose new events this node may miss, or {@link #COMPLETE}. */
    int firstUnheard(int[] partitionIds);

    /** Returns true if this node is in contact with a majority of the cluster, itself included. */
    default boolean hearsMajority() {
        return true;
    }

    /** Returns how long this node may be isolated before subscriptions with heartbeats fail. */
    Duration patience();
}
