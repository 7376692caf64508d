package io.sierra.cluster.remote;

import io.sierra.storage.resources.HeapBudgetPlan.Share;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Limits the memory of large responses from other nodes, from the request until the last client has
 * been sent their events. Thread-safe.
 *
 * <p>One response may exceed the limit if it is the only one, or if its thread already holds
 * another. A reader often fetches the next event only to find that its page is full, and such
 * readers would otherwise wait for each other.
 */
final class ResponseMemoryLimiter {
    private final long limitBytes;
    private final Set<Reservation> reservations = new HashSet<>();
    private long usedBytes;

    ResponseMemoryLimiter(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    static ResponseMemoryLimiter ofHeap() {
        return new ResponseMemoryLimiter(Share.REMOTE_RESPONSES.limitBytes());
    }

    long limitBytes() {
        return limitBytes;
    }

    /** Reserves memory for a response; returns null if none is freed within the timeout. */
    synchronized @Nullable Reservation reserve(int lengthBytes, Duration timeout)
            throws InterruptedException {
        long deadline = System.nanoTime() + timeout.toNanos();
        while (!admits(lengthBytes)) {
            long leftNanos = deadline - System.nanoTime();
            if (leftNanos <= 0) {
                return null;
            }
            TimeUnit.NANOSECONDS.timedWait(this, leftNanos);
        }
        Reservation reservation = new Reservation(lengthBytes);
        reservations.add(reservation);
        usedBytes += lengthBytes;
        return reservation;
    }

    private boolean admits(int lengthBytes) {
        if (usedBytes == 0 || usedBytes + lengthBytes <= limitBytes) {
            return true;
        }
        long thread = Thread.currentThread().threadId();
        boolean isOverdrawn = usedBytes > limitBytes && reservations.size() > 1;
        return !isOverdrawn && reservations.stream().anyMatch(held -> held.thread == thread);
    }

    private synchronized void changeHolders(Reservation reservation, int change) {
        reservation.holders += change;
        if (reservation.holders == 0 && reservations.remove(reservation)) {
            usedBytes -= reservation.lengthBytes;
            notifyAll();
        }
    }

    /** The memory of one response, which is freed when its last holder releases it. */
    final class Reservation {
        private final int lengthBytes;
        private final long thread = Thread.currentThread().threadId();
        private int holders = 1;

        private Reservation(int lengthBytes) {
            this.lengthBytes = lengthBytes;
        }

        void retain() {
            changeHolders(this, 1);
        }

        void release() {
            changeHolders(this, -1);
        }
    }
}
