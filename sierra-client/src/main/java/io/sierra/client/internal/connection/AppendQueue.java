package io.sierra.client.internal.connection;

import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends the appends of one partition in call order, and to one node at a time. Normally, an append
 * passes straight through. It stays queued while earlier appends are in flight on another node, as
 * after a leader change, or wait for their retry.
 *
 * <p>Thread-safe. Whichever thread finds an append ready sends it, without holding the lock.
 */
final class AppendQueue {
    /** Callers block while the client's queues hold more than this many bytes. */
    private static final int MAX_QUEUED_BYTES = 16 << 20;

    /** The connections to one node. */
    interface Destination {
        /** Sends a call, waiting up to the timeout for space in the send buffer. */
        void send(RemoteCall<?> call, long timeoutNanos);

        /** Returns true if the calls in flight are unlikely to get their replies. */
        boolean isAbandoned();
    }

    private record Delivery(RemoteCall<?> call, Destination destination) {}

    private final Function<RemoteCall<?>, Destination> router;
    private final AtomicLong queuedBytes;

    // Guarded by this.
    private final NavigableSet<RemoteCall<?>> queued =
            new TreeSet<>(Comparator.comparingLong(call -> call.sequence));
    private final Set<RemoteCall<?>> paused = new HashSet<>();
    private final Set<RemoteCall<?>> inFlight = new HashSet<>();
    private @Nullable Destination lastUsed;
    private long lastSequence;
    private boolean isSending;

    /**
     * Creates an empty queue.
     *
     * @param router returns the best destination of an append at this moment
     * @param queuedBytes the size of the appends in all queues of the client
     */
    AppendQueue(Function<RemoteCall<?>, Destination> router, AtomicLong queuedBytes) {
        this.router = router;
        this.queuedBytes = queuedBytes;
    }

    /** Sends a new append after all earlier ones, waiting up to the timeout for buffer space. */
    void add(RemoteCall<?> call, long timeoutNanos) {
        synchronized (this) {
            call.sequence = ++lastSequence;
            enqueue(call);
        }
        var unused = call.result.whenComplete((value, failure) -> onCompleted(call));
        sendReady(timeoutNanos);
        if (queuedBytes.get() > MAX_QUEUED_BYTES) {
            awaitSent(call, timeoutNanos);
        }
    }

    /** Holds back the later appends until a failed append is {@linkplain #resend resent}. */
    synchronized void pause(RemoteCall<?> call) {
        if (!call.mayWait && !call.result.isDone()) {
            enqueue(call);
            paused.add(call);
        }
    }

    /** Sends an append again, before the later appends that are still queued. */
    void resend(RemoteCall<?> call) {
        synchronized (this) {
            paused.remove(call);
            if (!call.result.isDone()) {
                enqueue(call);
            }
        }
        sendReady(/* timeoutNanos= */ 0);
    }

    /** Returns the queued appends that started before the given time. */
    synchronized List<RemoteCall<?>> startedBefore(long nanos) {
        return queued.isEmpty()
                ? List.of()
                : queued.stream().takeWhile(call -> call.startedNanos - nanos < 0).toList();
    }

    /** Sends the appends that need not wait any longer, unless another thread is doing so. */
    void sendReady(long timeoutNanos) {
        Delivery next = claimFirst();
        while (next != null) {
            try {
                next.destination().send(next.call(), timeoutNanos);
            } catch (RuntimeException | Error e) { // for example, no memory for a thread
                next.call().result.completeExceptionally(e);
            }
            next = claimNext();
        }
    }

    private synchronized @Nullable Delivery claimFirst() {
        return isSending ? null : claimNext();
    }

    private synchronized @Nullable Delivery claimNext() {
        isSending = false;
        if (queued.isEmpty() || paused.contains(queued.first())) {
            return null;
        }
        RemoteCall<?> call = queued.first();
        Destination destination = router.apply(call);
        if (lastUsed != null && !lastUsed.equals(destination)) {
            if (!inFlight.isEmpty() && !lastUsed.isAbandoned()) {
                return null;
            }
            inFlight.clear();
        }
        lastUsed = destination;
        dequeue(call);
        if (!call.mayWait) { // later appends may overtake such a call
            inFlight.add(call);
        }
        isSending = true;
        return new Delivery(call, destination);
    }

    private void onCompleted(RemoteCall<?> call) {
        synchronized (this) {
            inFlight.remove(call);
            if (queued.isEmpty()) {
                return;
            }
            paused.remove(call);
            dequeue(call);
        }
        sendReady(/* timeoutNanos= */ 0);
    }

    private void enqueue(RemoteCall<?> call) {
        inFlight.remove(call);
        if (queued.add(call)) {
            queuedBytes.addAndGet(call.command.length);
        }
    }

    private void dequeue(RemoteCall<?> call) {
        if (queued.remove(call)) {
            queuedBytes.addAndGet(-call.command.length);
            notifyAll();
        }
    }

    private synchronized void awaitSent(RemoteCall<?> call, long timeoutNanos) {
        try {
            while (queued.contains(call)) {
                long leftNanos = timeoutNanos - (System.nanoTime() - call.startedNanos);
                if (leftNanos <= 0) {
                    return;
                }
                wait(TimeUnit.NANOSECONDS.toMillis(leftNanos) + 1);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt(); // also ends the caller's wait for the reply
        }
    }
}
