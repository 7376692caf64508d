package io.sierra.consumers.subscription;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;

/** Tracks when an idle subscription must send a heartbeat, or fail because its node is isolated. */
final class HeartbeatTimer {
    /** Connectivity checks per timeout, so that a brief silence does not end a subscription. */
    private static final int CHECKS_PER_TIMEOUT = 10;

    private final long intervalNanos;
    private final long timeoutNanos;
    private final LongSupplier clock;

    private final AtomicBoolean timerRuns = new AtomicBoolean();

    private long lastSentNanos;
    private boolean isIsolated;
    private long isolatedAtNanos;

    /** Creates a timer on a monotonic clock; an interval of 0 disables heartbeats. */
    HeartbeatTimer(long intervalNanos, long timeoutNanos, LongSupplier clock) {
        this.intervalNanos = intervalNanos;
        this.timeoutNanos = timeoutNanos;
        this.clock = clock;
        this.lastSentNanos = clock.getAsLong();
    }

    /** Records that a message was sent, which postpones the next heartbeat. */
    void onSent() {
        if (intervalNanos > 0) {
            lastSentNanos = clock.getAsLong();
        }
    }

    /** Resets both the heartbeat interval and the isolation timeout. */
    void restart() {
        onSent();
        isIsolated = false;
    }

    boolean isDue() {
        return intervalNanos > 0 && nanosLeft() <= 0;
    }

    private long nanosLeft() {
        return lastSentNanos + intervalNanos - clock.getAsLong();
    }

    /** Returns the delay until the next heartbeat or connectivity check. */
    long nextCheckNanos() {
        return Math.min(nanosLeft(), timeoutNanos / CHECKS_PER_TIMEOUT);
    }

    /** Records whether the node is isolated now; returns true if the isolation has timed out. */
    boolean hasTimedOut(boolean isIsolatedNow) {
        long now = clock.getAsLong();
        if (!isIsolated) {
            isolatedAtNanos = now;
        }
        isIsolated = isIsolatedNow;
        return isIsolatedNow && now - isolatedAtNanos >= timeoutNanos;
    }

    /** Returns true if the caller must start a timer, which is then considered running. */
    boolean needsTimer() {
        return intervalNanos > 0 && timerRuns.compareAndSet(false, true);
    }

    void onTimer() {
        timerRuns.set(false);
    }
}
