package io.sierra.consumers.subscription;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Flow control that limits a subscription's unacknowledged events. The delivered events are
 * numbered from 0, and an event's number is its cursor. Initially cursors below {@code width} may
 * be sent; acknowledging {@code a} allows up to {@code a + width}.
 */
final class DeliveryWindow {
    private final long width;
    private final AtomicLong acknowledgedEnd = new AtomicLong();

    DeliveryWindow(long width) {
        this.width = width;
    }

    long width() {
        return width;
    }

    /** Returns the exclusive end of the acknowledged cursors. */
    long acknowledgedEnd() {
        return acknowledgedEnd.get();
    }

    /** Returns true if the event with this cursor may be sent. */
    boolean isOpenFor(long cursor) {
        // Subtract instead of adding, to avoid overflow.
        return cursor - acknowledgedEnd.get() < width;
    }

    /** Acknowledges up to a cursor; never moves back, nor beyond the exclusive {@code sentEnd}. */
    void acknowledge(long cursor, long sentEnd) {
        long end = Math.min(cursor, sentEnd - 1) + 1;
        acknowledgedEnd.accumulateAndGet(end, Math::max);
    }
}
