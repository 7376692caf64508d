package io.sierra.storage.index;

import io.sierra.storage.concurrent.ThreadPriorityLowerer;
import java.util.List;
import java.util.concurrent.Delayed;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background threads that maintain indexes, shared by all buckets of a store: one flushes
 * in-memory indexes to disk, two merge, one rebuilds missing indexes after startup, and one builds
 * the stream catalogue.
 *
 * <p>They are separate so that a long merge cannot delay short merges, no merge delays the flushes
 * that segment rolls wait for, and a loading bucket cannot delay the others. Rebuilds share one
 * thread, because each rebuild holds a large index in memory.
 */
public final class IndexExecutors implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(IndexExecutors.class);
    private static final long CLOSE_TIMEOUT_SECONDS = 60;
    private static final long LOWER_PRIORITY_AFTER_SECONDS = 3;

    private final ScheduledThreadPoolExecutor sealing = singleThread("index-seal");
    private final ScheduledThreadPoolExecutor merging = lowPriorityThread("index-merge");
    private final ScheduledThreadPoolExecutor mergingLong = lowPriorityThread("index-long");
    private final ScheduledThreadPoolExecutor rebuilding = singleThread("index-rebuild");
    private final ScheduledThreadPoolExecutor listing = lowPriorityThread("index-list");

    /** Executor that writes the indexes of sealed segments. */
    public BackgroundExecutor flushExecutor() {
        return new SharedThread(sealing);
    }

    public BackgroundExecutor mergeExecutor() {
        return new SharedThread(merging);
    }

    /** Executor that merges runs into longer ones. */
    public BackgroundExecutor longMergeExecutor() {
        return new SharedThread(mergingLong);
    }

    public BackgroundExecutor rebuildExecutor() {
        return new SharedThread(rebuilding);
    }

    /** Executor that adds sealed segments to the stream catalogue. */
    public BackgroundExecutor catalogueExecutor() {
        return new SharedThread(listing);
    }

    /** Drops queued tasks and waits for running tasks to finish. */
    @Override
    public void close() {
        // Do not interrupt: an interrupt closes the file channel that a thread is using.
        List<ScheduledThreadPoolExecutor> all =
                List.of(sealing, merging, mergingLong, rebuilding, listing);
        all.forEach(ScheduledThreadPoolExecutor::shutdown);
        all.forEach(IndexExecutors::awaitEnd);
    }

    private record SharedThread(ScheduledThreadPoolExecutor executor)
            implements BackgroundExecutor {
        @Override
        public void schedule(Runnable task, long delayMillis) {
            try {
                var _ =
                        executor.schedule(
                                loggingFailures(task), delayMillis, TimeUnit.MILLISECONDS);
            } catch (RejectedExecutionException e) {
                if (!executor.isShutdown()) throw e;
            }
        }

        @Override
        public boolean hasWaitingTask() {
            return executor.getQueue().peek() instanceof Delayed next
                    && next.getDelay(TimeUnit.NANOSECONDS) <= 0;
        }
    }

    /** Wraps a task to log its exceptions, which the unread future would otherwise swallow. */
    private static Runnable loggingFailures(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (RuntimeException | Error e) {
                log.error("index maintenance failed", e);
                throw e;
            }
        };
    }

    private static void awaitEnd(ScheduledThreadPoolExecutor executor) {
        try {
            if (!executor.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                log.warn("index maintenance did not stop within {} s", CLOSE_TIMEOUT_SECONDS);
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private static ScheduledThreadPoolExecutor lowPriorityThread(String name) {
        ScheduledThreadPoolExecutor executor = singleThread(name);
        // Delayed, because the first native call is expensive and would slow down startup.
        var _ =
                executor.schedule(
                        ThreadPriorityLowerer::lowerCurrentThread,
                        LOWER_PRIORITY_AFTER_SECONDS,
                        TimeUnit.SECONDS);
        return executor;
    }

    @SuppressWarnings("ThreadPriorityCheck") // Only a hint; nothing relies on it.
    private static ScheduledThreadPoolExecutor singleThread(String name) {
        ScheduledThreadPoolExecutor executor =
                new ScheduledThreadPoolExecutor(
                        1,
                        Thread.ofPlatform()
                                .name(name)
                                .daemon()
                                .priority(Thread.MIN_PRIORITY)
                                .factory());
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return executor;
    }
}
