package io.sierra.cluster.transport;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.resources.HeapBudgetPlan.Share;
import java.lang.invoke.VarHandle;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/**
 * The queue of messages for one node, drained by a sender thread that sleeps while it is empty.
 * {@linkplain StreamedMessage Streamed messages} have their own queue and limit, so that they
 * neither displace nor delay the others.
 */
final class PeerOutbox {
    /** Limit on queued bytes. Further messages are dropped, and the protocol resends them. */
    static final long MAX_BYTES = Share.OUTBOX_PER_NODE.limitBytes();

    /**
     * Limit on queued streamed messages: as much as a node of the same size can receive at once.
     */
    static final long MAX_STREAMED_BYTES = Share.RECEIVE_BUFFERS.limitBytes();

    /** Bytes charged per message in addition to its length. */
    private static final long OVERHEAD_BYTES = 64;

    private static final int CHUNK = 256;

    private final MpscUnboundedAtomicArrayQueue<byte[]> queue =
            new MpscUnboundedAtomicArrayQueue<>(CHUNK);
    private final AtomicLong bytes = new AtomicLong();
    private final Queue<StreamedMessage> streamed = new ConcurrentLinkedQueue<>();

    // Guarded by this.
    private long streamedBytes;
    private boolean isClosed;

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

    /**
     * Adds a message of any size while less than the limit is queued, and otherwise closes it and
     * returns false. Thread-safe. The caller must then {@link #wake} the sender.
     */
    synchronized boolean offer(StreamedMessage message) {
        if (isClosed || streamedBytes >= MAX_STREAMED_BYTES) {
            message.close();
            return false;
        }
        streamedBytes += message.lengthBytes();
        return streamed.add(message);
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

    /** Returns the bytes of the queued arrays, including the per-message overhead. Thread-safe. */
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

    /** Like {@link #poll}, but leaves a message that is longer than {@code maxBytes}. */
    byte @Nullable [] pollUpTo(int maxBytes) {
        byte[] next = queue.peek();
        return next != null && next.length <= maxBytes ? poll() : null;
    }

    /** Like {@link #poll}, for a streamed message, which the caller must close. */
    @Nullable StreamedMessage pollStreamed() {
        StreamedMessage message = streamed.poll();
        if (message != null) {
            synchronized (this) {
                streamedBytes -= message.lengthBytes();
            }
        }
        return message;
    }

    /** Closes the queued streamed messages, and rejects further ones. For the sender thread. */
    synchronized void close() {
        isClosed = true;
        streamed.forEach(StreamedMessage::close);
        streamed.clear();
    }

    /** Parks the sender thread until a message may be available or the timeout expires. */
    void await(long timeoutNanos) {
        sleeper = Thread.currentThread();
        VarHandle.fullFence();
        if (queue.isEmpty() && streamed.isEmpty()) {
            LockSupport.parkNanos(this, timeoutNanos);
        }
        sleeper = null;
    }
}
