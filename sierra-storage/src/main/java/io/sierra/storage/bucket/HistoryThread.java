package io.sierra.storage.bucket;

import io.sierra.storage.concurrent.LowPriority;
import io.sierra.storage.concurrent.Published;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * Runs a bucket's reads of local history, one short task at a time. Until {@link #start}, there is
 * no thread and the owner calls {@link #runNext}, which keeps simulations deterministic.
 */
final class HistoryThread implements Executor {
    private static final long IDLE_SECONDS = 10;

    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final Lock running = new ReentrantLock();

    @Published private volatile @Nullable Executor thread;
    @Published private volatile Runnable onResult = () -> {};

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
                        HistoryThread::newThread);
    }

    private static Thread newThread(Runnable worker) {
        return Thread.ofPlatform()
                .daemon()
                .name("sierra-history")
                .unstarted(() -> {
                    LowPriority.takeForThisThread();
                    worker.run();
                });
    }

    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        Executor started = thread;
        if (started != null) {
            started.execute(this::runNext);
        }
    }

    /** Wakes the bucket thread, because a result is ready. */
    void signalResult() {
        onResult.run();
    }

    /** Returns true if a task waits for the owner to call {@link #runNext}. */
    boolean needsOwner() {
        return thread == null && !tasks.isEmpty();
    }

    void runNext() {
        running.lock();
        try {
            Runnable task = tasks.poll();
            if (task != null) {
                task.run();
            }
        } finally {
            running.unlock();
        }
    }

    /** Returns once no task uses the bucket's files. Cancel the tasks first. */
    void drain() {
        do {
            runNext();
        } while (!tasks.isEmpty());
        runNext(); // waits for a task that the thread has taken meanwhile
    }
}
