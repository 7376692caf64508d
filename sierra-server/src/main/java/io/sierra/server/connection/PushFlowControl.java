package io.sierra.server.connection;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Flow control for the messages that subscriptions push to one client connection, based on the
 * bytes not yet written to the socket. Subscriptions pause at a high-water mark and resume at a
 * low-water mark, so a slow client uses little memory. Subscription threads add to the count, and
 * the event loop subtracts.
 */
public final class PushFlowControl {
    /** Unsent bytes at which subscriptions pause. Lets encoding overlap with writing. */
    private static final int HIGH_BYTES = 256 << 10;

    /** Unsent bytes at which subscriptions resume. */
    private static final int LOW_BYTES = 64 << 10;

    /** Size of the chunks that a subscription passes to the event loop. */
    private static final int CHUNK_BYTES = 64 << 10;

    private static final int SMALL_CHUNK_BYTES = 4 << 10;

    private final MemoryBudget memory;
    private final AtomicLong unsent = new AtomicLong();
    private final Queue<Runnable> waiting = new ConcurrentLinkedQueue<>();

    PushFlowControl(MemoryBudget memory) {
        this.memory = memory;
    }

    /**
     * Returns true if more pushes may be produced. While memory is low, this requires that the
     * connection has no unsent pushes, so that slow clients cannot starve other clients.
     */
    public boolean hasCapacity() {
        long bytes = unsent.get();
        return bytes == 0 || (bytes < HIGH_BYTES && !memory.isLow());
    }

    /** Blocks while too many results are queued for the event loops of all connections. */
    public void awaitEventLoopCapacity() {
        memory.awaitCapacity();
    }

    /** Returns the current chunk size. Larger values are streamed from storage. */
    public int chunkSizeBytes() {
        return memory.isLow() ? SMALL_CHUNK_BYTES : CHUNK_BYTES;
    }

    long unsentBytes() {
        return unsent.get();
    }

    void onEncoded(int lengthBytes) {
        unsent.addAndGet(lengthBytes);
    }

    /**
     * Registers a callback that the event loop runs when capacity may be available. The caller must
     * check {@link #hasCapacity} again afterwards, to avoid a lost wake-up.
     */
    public void whenCapacityAvailable(Runnable onCapacity) {
        waiting.add(onCapacity);
    }

    /** Subtracts bytes that were sent or discarded, and resumes subscriptions. */
    void onSentOrDiscarded(int lengthBytes) {
        unsent.addAndGet(-lengthBytes);
        Runnable next = nextToResume();
        while (next != null) {
            next.run();
            next = nextToResume();
        }
    }

    /**
     * Returns the next subscription to resume, or null. Rechecks capacity on every call: a
     * subscription that finds none queues itself again, which would make the event loop spin. If
     * capacity is lacking, bytes are still unsent, and sending them triggers another attempt.
     */
    private @Nullable Runnable nextToResume() {
        long bytes = unsent.get();
        boolean mayResume = bytes == 0 || (bytes <= LOW_BYTES && !memory.isLow());
        return mayResume ? waiting.poll() : null;
    }
}
