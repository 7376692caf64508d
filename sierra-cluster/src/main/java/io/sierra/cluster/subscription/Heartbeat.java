package io.sierra.cluster.subscription;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/**
 * Times at which a subscription that had nothing to send says that it is alive, and at which it
 * ends because its node is cut off.
 */
final class Heartbeat {
    /** Number of checks within the patience: a moment of silence does not end a subscription. */
    private static final int LOOKS = 10;

    private final long intervalNanos;
    private final long patienceNanos;
    private final LongSupplier clock;

    private final AtomicBoolean timerRuns = new AtomicBoolean();

    private long lastSentNanos;
    private boolean isCutOff;
    private long cutOffNanos;

    /**
     * Creates a heartbeat.
     *
     * @param intervalNanos 0: none
     * @param patienceNanos longest time that the node may be cut off
     * @param clock never goes back; in nanoseconds
     */
    Heartbeat(long intervalNanos, long patienceNanos, LongSupplier clock) {
        this.intervalNanos = intervalNanos;
        this.patienceNanos = patienceNanos;
        this.clock = clock;
        this.lastSentNanos = clock.getAsLong();
    }

    /** Notes that something was sent. */
    void onSent() {
        if (intervalNanos > 0) {
            lastSentNanos = clock.getAsLong();
        }
    }

    /** Lets the silence and the patience begin anew. */
    void restart() {
        onSent();
        isCutOff = false;
    }

    boolean isDue() {
        return intervalNanos > 0 && nanosLeft() <= 0;
    }

    private long nanosLeft() {
        return lastSentNanos + intervalNanos - clock.getAsLong();
    }

    /** Time until the next check of both. */
    long nextLookNanos() {
        return Math.min(nanosLeft(), patienceNanos / LOOKS);
    }

    /** Notes whether the node is cut off now, and tells whether it has been for too long. */
    boolean isOver(boolean isCutOffNow) {
        long now = clock.getAsLong();
        if (!isCutOff) {
            cutOffNanos = now;
        }
        isCutOff = isCutOffNow;
        return isCutOffNow && now - cutOffNanos >= patienceNanos;
    }

    /** Whether the caller has to start a timer; it is taken as started. */
    boolean needsTimer() {
        return intervalNanos > 0 && timerRuns.compareAndSet(false, true);
    }

    /** Notes that the timer has ended. */
    void onTimer() {
        timerRuns.set(false);
    }
}
