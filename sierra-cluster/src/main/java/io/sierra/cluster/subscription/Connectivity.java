package io.sierra.cluster.subscription;

import java.time.Duration;

/** Tells whether a node hears the other nodes that new events come from. Any thread. */
public interface Connectivity {
    /** Stands for no partition: the node hears of all new events. */
    int COMPLETE = -1;

    /** Connectivity of a node that is alone. */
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

    /** Finds one of these partitions whose new events the node may miss, or {@link #COMPLETE}. */
    int firstUnheard(int[] partitionIds);

    /** Whether the node hears most nodes of its cluster, itself included. */
    default boolean hearsMajority() {
        return true;
    }

    /** Time after which a subscription that owes heartbeats ends because of that. */
    Duration patience();
}
