package io.sierra.client.internal.projection;

import io.sierra.client.internal.DaemonThreads;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs tasks with the same key in order, and tasks with different keys concurrently. Each task
 * happens-before the next task of its key, so the tasks of one key can share unsynchronized state.
 */
public final class KeyedExecutor {
    /** Returned by a task that has finished. */
    static final long DONE = -1;

    private static final System.Logger LOG = System.getLogger("io.sierra.client");
    private static final long FAILURE_PAUSE_MILLIS = 1_000;

    /** A task that can reschedule itself. A task that throws runs again. */
    @FunctionalInterface
    interface Task {
        /** Returns {@link #DONE}, or the delay in milliseconds before the task runs again. */
        long run();
    }

    /** The processor's name, for thread names and log messages. */
    final String name;

    private final ScheduledThreadPoolExecutor threads;

    /** The completion of the last queued task, for each key that has tasks. */
    private final Map<Object, CompletableFuture<Void>> lastEnds = new ConcurrentHashMap<>();

    public KeyedExecutor(int count, String name) {
        this.name = name;
        threads = new ScheduledThreadPoolExecutor(count, DaemonThreads.named("sierra-" + name));
        threads.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    void add(Object key, Task task) {
        CompletableFuture<Void> end = new CompletableFuture<>();
        CompletableFuture<Void> before = lastEnds.put(key, end);
        if (before == null) {
            schedule(key, task, end, 0);
        } else {
            var unused = before.thenRun(() -> schedule(key, task, end, 0));
        }
    }

    /** Submits a task only if no task with this key is queued or running. */
    void addIfIdle(Object key, Task task) {
        CompletableFuture<Void> end = new CompletableFuture<>();
        if (lastEnds.putIfAbsent(key, end) == null) {
            schedule(key, task, end, 0);
        }
    }

    private void schedule(Object key, Task task, CompletableFuture<Void> end, long millis) {
        try {
            var unused = threads.schedule(() -> run(key, task, end), millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            // The executor is shut down.
        }
    }

    private void run(Object key, Task task, CompletableFuture<Void> end) {
        long pauseMillis;
        try {
            pauseMillis = task.run();
        } catch (Throwable e) { // a lost task would block its key forever
            schedule(key, task, end, FAILURE_PAUSE_MILLIS);
            LOG.log(
                    System.Logger.Level.ERROR,
                    name + " will retry a task that failed unexpectedly",
                    e);
            return;
        }
        if (pauseMillis == DONE) {
            lastEnds.remove(key, end);
            end.complete(null);
        } else {
            schedule(key, task, end, Math.max(0, pauseMillis));
        }
    }

    /** Lets running tasks finish and discards delayed tasks. */
    void end() {
        threads.shutdown();
    }
}
