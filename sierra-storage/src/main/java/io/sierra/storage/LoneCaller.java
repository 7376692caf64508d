package io.sierra.storage;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Waits for answers, and stays awake for a thread that is the only one to append: on a fast disk it
 * takes about as long to wake a thread as to sync. Threads that share a sync sleep, and so does
 * everybody while answers are slow. The fields are hints, for which races do not matter.
 */
@SuppressWarnings("ThreadPriorityCheck") // Nothing relies on the yield.
final class LoneCaller {
    /** Longest wait without sleep. Beside a longer one the time to wake up does not count. */
    private static final long AWAKE_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private volatile long lastThreadId;
    private volatile boolean wasQuick;

    /** Returns the answer when it is there. An interrupt does not end the wait, and stays. */
    <T> T join(CompletableFuture<T> answer) {
        long threadId = Thread.currentThread().threadId();
        if (threadId != lastThreadId) {
            lastThreadId = threadId;
            return answer.join();
        }
        long start = System.nanoTime();
        while (wasQuick && !answer.isDone() && System.nanoTime() - start < AWAKE_NANOS) {
            Thread.yield(); // the thread that writes may need this very processor
        }
        T result = answer.join();
        wasQuick = System.nanoTime() - start < AWAKE_NANOS;
        return result;
    }
}
