package io.sierra.server.commands.internal;

import java.util.concurrent.TimeUnit;

/**
 * Decides how many failed events one member retries at a time. The share starts at one event,
 * doubles while retries succeed, and at least halves when one fails. Not thread-safe.
 */
final class RetryShare {
    /** Keeps a fast consumer from waiting for a stored rejection with each page. */
    private static final long FAILURE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** How long the failing retries of an otherwise idle member may delay the next new event. */
    private static final long IDLE_BATCH_NANOS = TimeUnit.SECONDS.toNanos(1);

    private int share = 1;
    private long pausedUntilNanos;
    private long nanosPerFailure = 1;

    RetryShare(long nowNanos) {
        pausedUntilNanos = nowNanos;
    }

    int besideNewEvents(long nowNanos) {
        return nowNanos - pausedUntilNanos < 0 ? 0 : share;
    }

    /** Takes over a share. How long failures take is unknown until the next rejection. */
    void inherit(int events) {
        share = events;
        nanosPerFailure = IDLE_BATCH_NANOS;
    }

    void reset() {
        share = 1;
    }

    int whileIdle() {
        return (int) Math.max(share, IDLE_BATCH_NANOS / nanosPerFailure);
    }

    /** Records how long the member took to reject some events, whether retried or new. */
    void onRejected(int events, long elapsedNanos) {
        nanosPerFailure = Math.max(1, elapsedNanos / events);
    }

    void onBatch(int successes, int failures, long nowNanos) {
        share =
                failures == 0
                        ? Math.max(share, 2 * successes)
                        : Math.max(1, Math.min(share / 2, successes));
        if (successes == 0 && failures > 0) {
            pausedUntilNanos = nowNanos + FAILURE_PAUSE_NANOS;
        }
    }
}
