package io.sierra.client.internal.projection;

import io.sierra.client.resp.StoredEvent;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of the events that a processor has received but not yet handled, by blocking
 * the receiving thread. That thread owns the byte count, and other threads update the count through
 * a message queue.
 */
final class QueueMemoryLimiter {
    private static final long MAX_BYTES = 16L << 20;

    /** The estimated size of an event without its payload and metadata. */
    private static final long EVENT_BYTES = 300;

    /** Updates from other threads. Bounded, because each counted event causes only one update. */
    private final BlockingQueue<Runnable> messages = new LinkedBlockingQueue<>();

    private long bytes;
    private boolean isUnlimited;

    private static long sizeOf(StoredEvent event) {
        return EVENT_BYTES + event.payload().length + event.metadata().length;
    }

    /** Counts a queued event. Receiver thread only. */
    public void add(StoredEvent event) {
        bytes += sizeOf(event);
    }

    /** Blocks while the budget is exceeded. Receiver thread only. */
    void await() {
        try {
            for (Runnable message = next(); message != null; message = next()) {
                message.run();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private @Nullable Runnable next() throws InterruptedException {
        return bytes > MAX_BYTES && !isUnlimited ? messages.take() : messages.poll();
    }

    void remove(StoredEvent event) {
        long size = sizeOf(event);
        messages.add(() -> bytes -= size);
    }

    /** Suspends or restores the limit. While it is suspended, {@link #await} does not block. */
    void setUnlimited(boolean unlimited) {
        messages.add(() -> isUnlimited = unlimited);
    }
}
