package io.sierra.storage.index;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** Queues background tasks until the test runs them. Ignores delays. */
public final class ManualExecutor implements BackgroundExecutor, Executor {
    private final Queue<Runnable> tasks = new ArrayDeque<>();
    private long lastDelayMillis;

    /** Returns options that use only this executor, with a fan-out of 2 and no idle merges. */
    IndexOptions toOptions() {
        return TestIndexOptions.of(
                this,
                this,
                this,
                this,
                2,
                /* quietMillis= */ 0,
                /* firstRetryMillis= */ 10,
                /* lastRetryMillis= */ 100);
    }

    @Override
    public synchronized void schedule(Runnable task, long delayMillis) {
        lastDelayMillis = delayMillis;
        tasks.add(task);
    }

    @Override
    public void execute(Runnable task) {
        schedule(task, 0);
    }

    /** Runs the next task; returns false if there is none. */
    public boolean runOne() {
        Runnable task = poll();
        if (task != null) task.run();
        return task != null;
    }

    /** Runs tasks, including newly scheduled ones, until none is left or {@code limit} have run. */
    public int runAll(int limit) {
        int done = 0;
        while (done < limit && runOne()) done++;
        return done;
    }

    public synchronized boolean isIdle() {
        return tasks.isEmpty();
    }

    public synchronized void clear() {
        tasks.clear();
    }

    /** Returns the delay of the most recently scheduled task. */
    synchronized long lastDelayMillis() {
        return lastDelayMillis;
    }

    private synchronized @Nullable Runnable poll() {
        return tasks.poll();
    }
}
