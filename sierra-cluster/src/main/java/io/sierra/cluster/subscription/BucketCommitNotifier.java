package io.sierra.cluster.subscription;

import io.sierra.protocol.reply.Failure;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Wakes the subscriptions and long polls that wait on the partitions of one storage bucket, after
 * each commit in that bucket. Does nothing while none are waiting.
 */
final class BucketCommitNotifier extends CoalescingTask {
    private final IntFunction<@Nullable Failure> offlineReason;
    private final Set<PartitionEventNotifier> watched = ConcurrentHashMap.newKeySet();

    BucketCommitNotifier(IntFunction<@Nullable Failure> offlineReason, Executor executor) {
        super(executor);
        this.offlineReason = offlineReason;
    }

    /** Handles a committed batch or the failure of the bucket. */
    void onBatch() {
        if (!watched.isEmpty()) {
            signal();
        }
    }

    /** Runs {@code change}, which adds or removes a watcher, and updates the watched partitions. */
    synchronized void change(PartitionEventNotifier partition, Runnable change) {
        boolean before = partition.isWatched();
        change.run();
        boolean after = partition.isWatched();
        if (after && !before) {
            watched.add(partition);
        } else if (before && !after) {
            watched.remove(partition);
        }
    }

    @Override
    protected void work() {
        boolean more = false;
        for (PartitionEventNotifier partition : watched) {
            more |= partition.announce();
            Failure failure = offlineReason.apply(partition.partitionId());
            if (failure != null) {
                partition.fail(failure);
            }
        }
        if (more) {
            signal();
        }
    }
}
