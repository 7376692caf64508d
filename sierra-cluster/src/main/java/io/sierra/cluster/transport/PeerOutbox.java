package io.sierra.cluster.transport;

import io.sierra.storage.concurrent.Published;
import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/** The queue of messages for one node, drained by a sender thread that sleeps while it is empty. */
final class PeerOutbox {
    /** Limit on queued bytes. Further messages are dropped, and the protocol resends them. */
    static final long MAX_BYTES = 16 << 20;

    /** Bytes charged per message in addition to its length. */
    private static final long OVERHEAD_BYTES = 64;

    private static final int CHUNK = 256;

    private final MpscUnboundedAtomicArrayQueue<byte[]> queue =
            new MpscUnboundedAtomicArrayQueue<>(CHUNK);
    private final AtomicLong bytes = new AtomicLong();
    @Published private volatile @Nullable Thread sleeper;

    /**
     * Adds a message; returns false if the queue is full. An empty queue accepts any size, and
     * concurrent calls may exceed the limit together. Thread-safe. The caller must then send the
     * message itself or {@link #wake} the sender.
     */
    boolean offer(byte[] message) {
        long cost = OVERHEAD_BYTES + message.length;
        long before = bytes.get();
        if (before > 0 && before + cost > MAX_BYTES) {
            return false;
        }
        bytes.addAndGet(cost);
        queue.offer(message);
        return true;
    }

    /** Wakes the sender if it is sleeping. Thread-safe. */
    void wake() {
        // Pairs with the fence in await: either the sender sees the message or we see it sleeping.
        VarHandle.fullFence();
        Thread thread = sleeper;
        if (thread != null) {
            LockSupport.unpark(thread);
        }
    }

    /** Returns the queued bytes, including the per-message overhead. Thread-safe. */
    long lengthBytes() {
        return bytes.get();
    }

    boolean isEmpty() {
        return queue.isEmpty();
    }

    /** Removes and returns the next message, or null. For one thread at a time. */
    byte @Nullable [] poll() {
        byte[] message = queue.poll();
        if (message != null) {
            bytes.addAndGet(-(OVERHEAD_BYTES + message.length));
        }
        return message;
    }

    /** Parks the sender thread until a message may be available or the timeout expires. */
    void await(long timeoutNanos) {
        sleeper = Thread.currentThread();
        VarHandle.fullFence();
        if (queue.isEmpty()) {
            LockSupport.parkNanos(this, timeoutNanos);
        }
        sleeper = null;
    }
}
