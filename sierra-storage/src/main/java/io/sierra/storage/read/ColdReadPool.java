package io.sierra.storage.read;

import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The threads that continue the reads which {@link ReaderPoolGuard} has stopped, because they need
 * cold storage. They are platform threads, because a page fault in a mapped file would pin a
 * virtual thread's carrier. Idle threads exit. Thread-safe.
 *
 * <p>Client reads, consumers and the requests of other nodes each have their own pool. None of them
 * can therefore starve another, and two nodes cannot fill their pools by waiting for each other.
 */
public final class ColdReadPool implements Executor {
    private static final int THREADS = 16;

    private static final long IDLE_SECONDS = 10;

    private final ThreadPoolExecutor threads;

    /** Creates a pool that rejects reads while {@code maxWaiting} reads wait for a thread. */
    public ColdReadPool(ThreadFactory factory, int maxWaiting) {
        this.threads =
                new ThreadPoolExecutor(
                        THREADS,
                        THREADS,
                        IDLE_SECONDS,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(maxWaiting),
                        factory);
        threads.allowCoreThreadTimeOut(true);
    }

    /**
     * Queues a read; throws {@link RejectedExecutionException} if the pool is full or shut down.
     */
    @Override
    public void execute(Runnable read) {
        threads.execute(read);
    }

    /** Queues a read, or runs {@code onRejected} if the pool is full or shut down. */
    public void submit(Runnable read, Runnable onRejected) {
        try {
            execute(read);
        } catch (RejectedExecutionException _) {
            onRejected.run();
        }
    }

    /** Stops the threads after the queued reads, without waiting for them. */
    public void shutdown() {
        threads.shutdown();
    }

    /** After {@link #shutdown}, waits for the reads to finish, so that the store may be closed. */
    public void awaitTermination() throws InterruptedException {
        var _ = threads.awaitTermination(Long.MAX_VALUE, TimeUnit.NANOSECONDS);
    }
}
