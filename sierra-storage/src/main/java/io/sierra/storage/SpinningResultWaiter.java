package io.sierra.storage;

import io.sierra.protocol.reply.AppendResult;
import java.util.concurrent.TimeUnit;

/**
 * Waits for the result of an embedded append, spinning instead of parking if only one thread is
 * appending: on a fast disk, waking a thread takes about as long as a sync. Callers park if they
 * share a sync or if results are slow. The fields are only hints, so races are harmless.
 */
@SuppressWarnings("ThreadPriorityCheck") // correctness does not rely on yield()
final class SpinningResultWaiter {
    /** Maximum time to spin. In a longer wait, the cost of waking up is negligible. */
    private static final long MAX_SPIN_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private long lastThreadId;
    private boolean wasQuick;

    /** Waits uninterruptibly for the result, preserving the interrupt status. */
    AppendResult join(PendingEmbeddedAppend.Blocking append) {
        long threadId = Thread.currentThread().threadId();
        if (threadId != lastThreadId) {
            lastThreadId = threadId;
            return append.join();
        }
        long start = System.nanoTime();
        while (wasQuick && !append.isAnswered() && System.nanoTime() - start < MAX_SPIN_NANOS) {
            Thread.yield(); // the bucket thread may need this CPU
        }
        AppendResult result = append.join();
        wasQuick = System.nanoTime() - start < MAX_SPIN_NANOS;
        return result;
    }
}
