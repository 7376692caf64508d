package io.sierra.consumers.subscription;

import io.sierra.cluster.commit.WatchListener;
import io.sierra.cluster.remote.NodeReader;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.reply.Failure;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** The registry of the watchers that wait for events of partitions and streams. Thread-safe. */
final class WatcherRegistry {
    private final WatchListener listener;
    private final Partitioning partitioning;
    private final List<BucketCommitNotifier> buckets = new ArrayList<>();
    private final List<PartitionEventNotifier> partitions = new ArrayList<>();

    /**
     * Creates the registry; reads from other nodes run on {@code blockingExecutor}.
     *
     * @param areOnline see {@link PartitionAvailabilityCache#areOnline}
     */
    WatcherRegistry(
            Partitioning partitioning,
            NodeReader reader,
            IntFunction<@Nullable Failure> offlineReason,
            IntPredicate areOnline,
            WatchListener listener,
            Executor executor,
            Executor blockingExecutor) {
        this.partitioning = partitioning;
        this.listener = listener;
        long[] announced = new long[partitioning.partitionCount()];
        BucketCommitNotifier.Partitions shared =
                new BucketCommitNotifier.Partitions(
                        partitions, announced, reader, offlineReason, areOnline);
        for (int id = 0; id < partitioning.bucketCount(); id++) {
            buckets.add(new BucketCommitNotifier(shared, executor));
        }
        for (int id = 0; id < partitioning.partitionCount(); id++) {
            partitions.add(new PartitionEventNotifier(id, reader, blockingExecutor));
        }
    }

    /** Handles a committed batch or the failure of a bucket. */
    void onBatch(int bucketId) {
        buckets.get(bucketId).onBatch();
    }

    void add(int partitionId, EventWatcher watcher) {
        PartitionEventNotifier partition = partitions.get(partitionId);
        bucketOf(partitionId).change(partition, () -> partition.add(watcher));
        listener.onWatch(partitionId);
    }

    void remove(int partitionId, EventWatcher watcher) {
        PartitionEventNotifier partition = partitions.get(partitionId);
        bucketOf(partitionId).change(partition, () -> partition.remove(watcher));
    }

    void add(int partitionId, StreamLookupKey stream, EventWatcher watcher) {
        PartitionEventNotifier partition = partitions.get(partitionId);
        bucketOf(partitionId).change(partition, () -> partition.add(stream, watcher));
        listener.onWatch(partitionId);
    }

    void remove(int partitionId, StreamLookupKey stream, EventWatcher watcher) {
        PartitionEventNotifier partition = partitions.get(partitionId);
        bucketOf(partitionId).change(partition, () -> partition.remove(stream, watcher));
    }

    /** See {@link PartitionEventNotifier#hasAnnounced}. */
    boolean hasAnnounced(int partitionId, long watermark) {
        return partitions.get(partitionId).hasAnnounced(watermark);
    }

    /** Returns true if the partition or any of its streams has watchers. */
    boolean isWatched(int partitionId) {
        return partitions.get(partitionId).isWatched();
    }

    private BucketCommitNotifier bucketOf(int partitionId) {
        return buckets.get(partitioning.bucketOf(partitionId));
    }
}
