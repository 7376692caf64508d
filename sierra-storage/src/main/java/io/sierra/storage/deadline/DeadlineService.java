package io.sierra.storage.deadline;

import io.sierra.protocol.id.Partitioning;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.RestoreState;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.resources.ReadCacheBudget;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

/**
 * Runs deadlines (scheduled events) on one node: starts each bucket's {@link DeadlineScheduler},
 * and owns the clock and other resources that they share. Thread-safe.
 */
public final class DeadlineService implements AutoCloseable {
    private final ExecutorService background =
            Executors.newSingleThreadExecutor(
                    Thread.ofPlatform().daemon().name("sierra-deadlines").factory());
    private final List<DeadlineScheduler> schedulers;
    private final DeadlineClock clock;

    /** Starts the schedulers, which are indexed by bucket id. Call before their threads start. */
    public DeadlineService(
            List<DeadlineScheduler> schedulers,
            Partitioning partitioning,
            EventReader reader,
            Device device,
            Supplier<RestoreState> restoreState,
            DeadlineOptions options,
            DeadlineClock.Peers peers,
            ReadCacheBudget readCache) {
        this.schedulers = schedulers;
        this.clock = new DeadlineClock(options, peers);
        DeadlineTableLoader loader =
                new DeadlineTableLoader(
                        reader,
                        clock,
                        device,
                        partitioning,
                        options.memoryBytes(),
                        background::isShutdown);
        int buckets = schedulers.size();
        for (int bucketId = 0; bucketId < buckets; bucketId++) {
            List<PartitionDeadlines> partitions =
                    partitioning.partitionsOf(bucketId).stream()
                            .map(id -> new PartitionDeadlines(id, loader, background))
                            .toList();
            schedulers
                    .get(bucketId)
                    .start(
                            partitions,
                            buckets,
                            clock,
                            options.isEnabled(),
                            restoreState,
                            readCache::adjustReservedBytes);
        }
    }

    public DeadlineStatus status() {
        return schedulers.stream()
                .map(DeadlineScheduler::status)
                .reduce(DeadlineStatus.NONE, DeadlineStatus::and);
    }

    /** Accepts the wall clock after a jump, on the word of an operator. */
    public void confirmClock() {
        clock.confirm();
    }

    /** Saves the tables. Call after the bucket threads have ended, before the store is closed. */
    @Override
    public void close() {
        boolean wasOpen = !background.isShutdown();
        boolean wasInterrupted = Thread.interrupted(); // an interrupt would close files in use
        background.close();
        if (wasOpen) {
            schedulers.forEach(DeadlineScheduler::save);
        }
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
