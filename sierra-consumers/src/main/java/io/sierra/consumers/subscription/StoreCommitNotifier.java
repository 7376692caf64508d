package io.sierra.consumers.subscription;

import io.sierra.cluster.commit.WatchListener;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.read.EventReader;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Wakes the readers that wait for events anywhere in the store (watchers) when any partition has
 * new events or is offline. The cost of registering a watcher does not depend on the number of
 * partitions.
 */
final class StoreCommitNotifier extends CoalescingTask {
    private final int partitionCount;
    private final EventReader reader;
    private final IntFunction<@Nullable Failure> offlineReason;
    private final PartitionAvailabilityCache availability;
    private final WatchListener listener;
    private final Set<Runnable> watchers = ConcurrentHashMap.newKeySet();

    /** The sum of all watermarks at the last notification. */
    private long announced;

    StoreCommitNotifier(
            int partitionCount,
            EventReader reader,
            IntFunction<@Nullable Failure> offlineReason,
            PartitionAvailabilityCache availability,
            WatchListener listener,
            Executor executor) {
        super(executor);
        this.partitionCount = partitionCount;
        this.reader = reader;
        this.offlineReason = offlineReason;
        this.availability = availability;
        this.listener = listener;
    }

    /** Adds a watcher, which must not block, and must read the log once more after this call. */
    void add(Runnable watcher) {
        watchers.add(watcher);
        listener.onWatchAll();
    }

    boolean isWatched() {
        return !watchers.isEmpty();
    }

    void remove(Runnable watcher) {
        watchers.remove(watcher);
    }

    /** Handles a batch, which may contain no events, or the failure of a bucket. */
    void onBatch() {
        if (!watchers.isEmpty()) {
            signal();
        }
    }

    @Override
    protected void work() {
        long sum = 0;
        for (int id = 0; id < partitionCount; id++) {
            sum += reader.watermark(id);
        }
        if (sum != announced || isAnyOffline()) {
            announced = sum;
            watchers.forEach(Runnable::run);
        }
    }

    private boolean isAnyOffline() {
        return !availability.areOnline(partitionCount)
                && IntStream.range(0, partitionCount)
                        .anyMatch(id -> offlineReason.apply(id) != null);
    }
}
