package io.sierra.client.internal.projection;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs the tasks of one lane in their order, and several lanes side by side. Each task begins at
 * the end of the one before it, so a lane can own state like a thread.
 */
public final class Lanes {
    /** Result of a task that is not to run again. */
    public static final long DONE = -1;

    /** Step of a lane. It handles its own failures. */
    @FunctionalInterface
    interface Task {
        /** Returns {@link #DONE}, or after how many milliseconds to run again. */
        long run();
    }

    /** Name of the processor, for messages. */
    public final String name;

    private final ScheduledThreadPoolExecutor threads;

    /** End of the last task of the lanes that have any, by key. */
    private final Map<Object, CompletableFuture<Void>> lastEnds = new ConcurrentHashMap<>();

    public Lanes(int count, String name) {
        this.name = name;
        threads =
                new ScheduledThreadPoolExecutor(
                        count,
                        task -> {
                            Thread thread = new Thread(task, "sierra-" + name);
                            thread.setDaemon(true);
                            return thread;
                        });
        threads.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    public void add(Object key, Task task) {
        CompletableFuture<Void> end = new CompletableFuture<>();
        CompletableFuture<Void> before = lastEnds.put(key, end);
        if (before == null) {
            schedule(key, task, end, 0);
        } else {
            var unused = before.thenRun(() -> schedule(key, task, end, 0));
        }
    }

    /** Adds a task that can wait for another time, unless the lane is busy. */
    void addIfFree(Object key, Task task) {
        CompletableFuture<Void> end = new CompletableFuture<>();
        if (lastEnds.putIfAbsent(key, end) == null) {
            schedule(key, task, end, 0);
        }
    }

    private void schedule(Object key, Task task, CompletableFuture<Void> end, long millis) {
        try {
            var unused = threads.schedule(() -> run(key, task, end), millis, TimeUnit.MILLISECONDS);
        } catch (RejectedExecutionException e) {
            // The lanes have ended.
        }
    }

    private void run(Object key, Task task, CompletableFuture<Void> end) {
        long pauseMillis = task.run();
        if (pauseMillis == DONE) {
            lastEnds.remove(key, end);
            end.complete(null);
        } else {
            schedule(key, task, end, Math.max(0, pauseMillis));
        }
    }

    /** Ends all lanes after the tasks that are running. */
    public void end() {
        threads.shutdown();
    }
}
