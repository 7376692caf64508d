package io.sierra.cluster.transport;

import io.sierra.storage.concurrent.Published;
import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jctools.queues.atomic.MpscUnboundedAtomicArrayQueue;
import org.jspecify.annotations.Nullable;

/** Messages that wait to be sent to a node by a thread that sleeps while there are none. */
final class Outbox {
    /** Maximum length of messages that wait. A node that is slower asks again later. */
    static final long MAX_BYTES = 16 << 20;

    /** Cost of an empty message. */
    private static final long OVERHEAD_BYTES = 64;

    private static final int CHUNK = 256;

    private final MpscUnboundedAtomicArrayQueue<byte[]> queue =
            new MpscUnboundedAtomicArrayQueue<>(CHUNK);
    private final AtomicLong bytes = new AtomicLong();
    @Published private volatile @Nullable Thread sleeper;

    /**
     * Adds a message; false if there are too many. One that is too long by itself may wait alone.
     * Any thread. Some that come at the same moment may exceed the limit together.
     *
     * <p>Leaves the sender asleep: the caller sends by itself, or has to {@link #wake} it.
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

    /** Wakes the sender if it sleeps. Any thread. */
    void wake() {
        // The sender sets the sleeper and then checks the queue; here it is the other way round.
        // With a fence on both sides one of them sees the other.
        VarHandle.fullFence();
        Thread thread = sleeper;
        if (thread != null) {
            LockSupport.unpark(thread);
        }
    }

    /** Length of what waits, with something for each message. Any thread. */
    long lengthBytes() {
        return bytes.get();
    }

    /** Whether nothing waits. Any thread. */
    boolean isEmpty() {
        return queue.isEmpty();
    }

    /** Takes the next message, null if there is none; one thread at a time. */
    byte @Nullable [] poll() {
        byte[] message = queue.poll();
        if (message != null) {
            bytes.addAndGet(-(OVERHEAD_BYTES + message.length));
        }
        return message;
    }

    /**
     * Sleeps until there may be a message, the time is over or the thread is unparked; the sending
     * thread only.
     */
    void await(long timeoutNanos) {
        sleeper = Thread.currentThread();
        VarHandle.fullFence();
        if (queue.isEmpty()) {
            LockSupport.parkNanos(this, timeoutNanos);
        }
        sleeper = null;
    }
}
