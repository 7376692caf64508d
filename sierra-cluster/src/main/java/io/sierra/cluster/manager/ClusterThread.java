package io.sierra.cluster.manager;

import io.sierra.cluster.membership.NoLeaderException;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The single-threaded executor that owns a node's cluster membership state. Starts with the first
 * task. Thread-safe. Simulation tests override the methods.
 */
public class ClusterThread {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterThread.class);

    private final ScheduledExecutorService executor =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofPlatform().name("sierra-cluster").factory());

    /** Set while the node is being constructed. */
    private @Nullable ScheduledFuture<?> tick;

    public void scheduleWithFixedDelay(Runnable task, long delayMillis) {
        tick =
                executor.scheduleWithFixedDelay(
                        task, delayMillis, delayMillis, TimeUnit.MILLISECONDS);
    }

    /** Returns how long the repeated task has been due without finishing. */
    Duration overdue() {
        return Duration.ofNanos(
                tick == null ? 0 : Math.max(0, -tick.getDelay(TimeUnit.NANOSECONDS)));
    }

    /** Schedules a task; returns false if the thread has been closed. */
    public boolean schedule(Runnable task, long delayMillis) {
        try {
            var _ = executor.schedule(task, delayMillis, TimeUnit.MILLISECONDS);
            return true;
        } catch (RejectedExecutionException _) {
            return false;
        }
    }

    public void execute(Runnable task) {
        try {
            executor.execute(task);
        } catch (RejectedExecutionException _) {
            LOG.debug("ignoring metadata from another node: this node is shutting down");
        }
    }

    /** Runs a task on this thread, and returns its result. */
    public <T extends @Nullable Object> T call(Callable<T> task) throws IOException {
        try {
            return executor.submit(task).get();
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case NoLeaderException cause -> throw cause;
                case IOException cause -> throw new IOException(cause.getMessage(), cause);
                case IllegalArgumentException cause ->
                        throw new IllegalArgumentException(cause.getMessage(), cause);
                case null, default -> throw new IllegalStateException(e);
            }
        } catch (RejectedExecutionException e) {
            throw new IOException("the server is shutting down", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    void close() {
        executor.shutdownNow();
    }
}
