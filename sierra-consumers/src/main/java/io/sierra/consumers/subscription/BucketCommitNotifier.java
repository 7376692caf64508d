package io.sierra.consumers.subscription;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventReader;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Wakes the subscriptions and long polls that wait on the partitions of one storage bucket, after
 * each commit in that bucket. Does nothing while none are waiting.
 */
final class BucketCommitNotifier extends CoalescingTask {
    private final Partitions partitions;

    /** The ids of the partitions with watchers. Guarded by this. */
    private final BitSet watched = new BitSet();

    @Published private volatile boolean isWatched;

    /**
     * What the notifiers of all buckets share.
     *
     * @param notifiers by partition id
     * @param announced by partition id, the last watermark that needs no further work
     * @param areOnline see {@link PartitionAvailabilityCache#areOnline}
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Partitions(
            List<PartitionEventNotifier> notifiers,
            long[] announced,
            EventReader reader,
            IntFunction<@Nullable Failure> offlineReason,
            IntPredicate areOnline) {}

    BucketCommitNotifier(Partitions partitions, Executor executor) {
        super(executor);
        this.partitions = partitions;
    }

    /** Handles a committed batch or the failure of the bucket. */
    void onBatch() {
        if (isWatched) {
            signal();
        }
    }

    /** Runs {@code change}, which adds or removes a watcher, and updates the watched partitions. */
    synchronized void change(PartitionEventNotifier partition, Runnable change) {
        change.run();
        watched.set(partition.partitionId(), partition.isWatched());
        isWatched = !watched.isEmpty();
    }

    private synchronized BitSet watchedIds() {
        return (BitSet) watched.clone();
    }

    @Override
    protected void work() {
        BitSet ids = watchedIds();
        boolean areOnline = partitions.areOnline.test(ids.cardinality());
        boolean more = false;
        for (int id = ids.nextSetBit(0); id >= 0; id = ids.nextSetBit(id + 1)) {
            more |= announce(id);
            Failure failure = areOnline ? null : partitions.offlineReason.apply(id);
            if (failure != null) {
                partitions.notifiers.get(id).fail(failure);
            }
        }
        if (more) {
            signal();
        }
    }

    /** Notifies a partition's watchers if it has new events; returns true if events remain. */
    private boolean announce(int partitionId) {
        long watermark = partitions.reader.watermark(partitionId);
        if (watermark == partitions.announced[partitionId]) {
            return false;
        }
        boolean more = partitions.notifiers.get(partitionId).announce();
        if (!more) {
            partitions.announced[partitionId] = watermark;
        }
        return more;
    }
}
