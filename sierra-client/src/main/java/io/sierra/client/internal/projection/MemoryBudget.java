package io.sierra.client.internal.projection;

import io.sierra.client.resp.StoredEvent;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of events that wait to be handled. The thread that receives them owns the
 * count, and others send it messages.
 */
public final class MemoryBudget {
    private static final long MAX_BYTES = 16L << 20;

    /** Memory of an event without its payload, about. */
    private static final long EVENT_BYTES = 300;

    /** Changes by other threads. Bounded, as each counted event causes only one. */
    private final BlockingQueue<Runnable> messages = new LinkedBlockingQueue<>();

    private long bytes;
    private boolean isOpen;

    private static long sizeOf(StoredEvent event) {
        return EVENT_BYTES + event.payload().length + event.metadata().length;
    }

    /** Counts an event; for the owner. */
    public void add(StoredEvent event) {
        bytes += sizeOf(event);
    }

    /** Waits until there is memory for more events; for the owner. */
    public void await() {
        try {
            for (Runnable message = next(); message != null; message = next()) {
                message.run();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private @Nullable Runnable next() throws InterruptedException {
        return bytes > MAX_BYTES && !isOpen ? messages.take() : messages.poll();
    }

    void remove(StoredEvent event) {
        long size = sizeOf(event);
        messages.add(() -> bytes -= size);
    }

    /** Lets nobody wait while this is true. */
    public void setOpen(boolean newOpen) {
        messages.add(() -> isOpen = newOpen);
    }
}
