package io.sierra.cluster;

import io.sierra.cluster.config.ClusterOptions;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.agent.SyncPolicy;
import java.nio.file.Path;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Storage and threading settings of a node.
 *
 * @param directory data directory; created if missing
 * @param syncPolicy when an append is synced to disk, relative to its acknowledgement
 * @param syncInterval time between syncs under {@link SyncPolicy#INTERVAL}
 * @param writerThreads number of writer threads; must divide the bucket count
 * @param cluster cluster settings; null for a standalone node
 */
public record NodeOptions(
        Path directory,
        StoreOptions store,
        SyncPolicy syncPolicy,
        Duration syncInterval,
        int writerThreads,
        @Nullable ClusterOptions cluster) {
    public NodeOptions {
        int buckets = store.partitioning().bucketCount();
        if (writerThreads < 1 || buckets % writerThreads != 0) {
            throw new IllegalArgumentException(
                    "the number of writer threads (%d) must be a divisor of the number of buckets (%d)"
                            .formatted(writerThreads, buckets));
        }
        if (syncInterval.isNegative() || syncInterval.isZero()) {
            throw new IllegalArgumentException("sync interval must be positive: " + syncInterval);
        }
    }

    /** Returns defaults: sync before every acknowledgement, and one writer thread per bucket. */
    public static NodeOptions in(Path directory) {
        StoreOptions store = StoreOptions.defaults();
        return new NodeOptions(
                directory,
                store,
                SyncPolicy.ALWAYS,
                Duration.ofMillis(5),
                store.partitioning().bucketCount(),
                /* cluster= */ null);
    }

    /** Returns a copy with the given store options and one writer thread per bucket. */
    public NodeOptions withStore(StoreOptions other) {
        return new NodeOptions(
                directory,
                other,
                syncPolicy,
                syncInterval,
                other.partitioning().bucketCount(),
                cluster);
    }

    public NodeOptions withCluster(ClusterOptions options) {
        return new NodeOptions(directory, store, syncPolicy, syncInterval, writerThreads, options);
    }
}
