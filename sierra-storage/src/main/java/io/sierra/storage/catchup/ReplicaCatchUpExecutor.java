package io.sierra.storage.catchup;

import io.sierra.storage.concurrent.ThreadPriorityLowerer;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs the local disk reads with which a bucket serves replicas that are catching up, one short
 * task at a time. Until {@link #start}, there is no thread and the owner calls {@link #runNext},
 * which keeps simulations deterministic.
 */
final class ReplicaCatchUpExecutor implements Executor {
    private static final long IDLE_SECONDS = 10;

    /** The tasks that wait for {@link #runNext}. */
    private final Queue<Runnable> tasks = new ArrayDeque<>();

    // Set before the first task, whose submission publishes both fields.
    private @Nullable Executor thread;
    private Runnable onResult = () -> {};

    /** Runs the tasks on a thread that exits when idle. Call before the first task. */
    void start(Runnable wakeUp) {
        onResult = wakeUp;
        thread =
                new ThreadPoolExecutor(
                        /* corePoolSize= */ 0,
                        /* maximumPoolSize= */ 1,
                        IDLE_SECONDS,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(),
                        ReplicaCatchUpExecutor::newThread);
    }

    private static Thread newThread(Runnable worker) {
        return Thread.ofPlatform()
                .daemon()
                .name("sierra-history")
                .unstarted(() -> {
                    ThreadPriorityLowerer.lowerCurrentThread();
                    worker.run();
                });
    }

    @Override
    public void execute(Runnable task) {
        if (thread == null) {
            tasks.add(task);
        } else {
            thread.execute(task);
        }
    }

    /** Wakes the bucket thread, because a result is ready. */
    void signalResult() {
        onResult.run();
    }

    /** Returns true if a task waits for the owner to call {@link #runNext}. */
    boolean needsOwner() {
        return !tasks.isEmpty();
    }

    void runNext() {
        tasks.remove().run();
    }

    /** Returns once no task reads the bucket's files. Cancel the tasks first. */
    void drain() {
        while (needsOwner()) {
            runNext();
        }
        if (thread != null) {
            CompletableFuture.runAsync(() -> {}, thread).join();
        }
    }
}
