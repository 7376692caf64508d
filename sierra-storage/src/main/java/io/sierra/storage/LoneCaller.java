package io.sierra.storage;

import io.sierra.protocol.reply.AppendResult;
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

    private long lastThreadId;
    private boolean wasQuick;

    /** Returns the answer when it is there. An interrupt does not end the wait, and stays. */
    AppendResult join(EmbeddedAppend.Awaited append) {
        long threadId = Thread.currentThread().threadId();
        if (threadId != lastThreadId) {
            lastThreadId = threadId;
            return append.join();
        }
        long start = System.nanoTime();
        while (wasQuick && !append.isAnswered() && System.nanoTime() - start < AWAKE_NANOS) {
            Thread.yield(); // the thread that writes may need this very processor
        }
        AppendResult result = append.join();
        wasQuick = System.nanoTime() - start < AWAKE_NANOS;
        return result;
    }
}
