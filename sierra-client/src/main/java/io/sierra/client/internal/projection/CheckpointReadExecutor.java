package io.sierra.client.internal.projection;

import io.sierra.client.internal.DaemonThreads;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Runs reads of the checkpoint store on a small thread pool, so that a caller of {@code awaitPast}
 * can time out. A read can block forever if the waiting callers hold all connections of a database
 * pool. Thread-safe.
 */
final class CheckpointReadExecutor {
    private static final int THREADS = 4;
    private static final long IDLE_SECONDS = 10;

    /** The least time for a read, so that a call without a timeout can succeed. */
    private static final long MIN_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Needs no shutdown, because idle threads end. */
    private final ThreadPoolExecutor threads;

    CheckpointReadExecutor(String name) {
        threads =
                new ThreadPoolExecutor(
                        THREADS,
                        THREADS,
                        IDLE_SECONDS,
                        TimeUnit.SECONDS,
                        new LinkedBlockingQueue<>(),
                        DaemonThreads.named("sierra-" + name + "-reader"));
        threads.allowCoreThreadTimeOut(true);
    }

    /** Returns the result of a read, or throws if the read fails or takes too long. */
    <T> T read(Callable<T> read, long timeoutNanos) throws Exception {
        CompletableFuture<T> result = new CompletableFuture<>();
        Runnable task =
                () -> {
                    try {
                        result.complete(read.call());
                    } catch (Throwable e) {
                        result.completeExceptionally(e);
                    }
                };
        threads.execute(task);
        try {
            return result.get(Math.max(timeoutNanos, MIN_WAIT_NANOS), TimeUnit.NANOSECONDS);
        } finally {
            threads.remove(task);
        }
    }
}
