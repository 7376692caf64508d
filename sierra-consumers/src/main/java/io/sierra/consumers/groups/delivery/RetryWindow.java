package io.sierra.consumers.groups.delivery;

import java.util.concurrent.TimeUnit;

/**
 * Decides how many failed events one member retries at a time. The window starts at one event, and
 * is never more than twice the previous batch. For example, successful batches grow to 1, 2, 4 and
 * 8 retries. Not thread-safe.
 *
 * <p>While new events wait, a failure shrinks the window to half its size or to the number of
 * successes, whichever is less, but not below one. If three of 8 retries succeed, the next batch
 * has 3. If seven succeed, it has 4.
 */
public final class RetryWindow {
    /**
     * How long retries yield to new events after a batch in which every retry has failed. Without
     * this pause, each page of a fast consumer would have a failing retry, and the consumer would
     * wait each time until the rejection is stored.
     */
    private static final long FAILURE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /** How long the failing retries of an otherwise idle member may delay the next new event. */
    private static final long IDLE_BATCH_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** The window while new events wait, which never exceeds {@link #limit}. */
    private int size = 1;

    /** Twice the previous batch, which also bounds an idle member. */
    private int limit = 1;

    private boolean startsWithLongestDue;
    private long pausedUntilNanos;
    private long nanosPerFailure = IDLE_BATCH_NANOS;

    RetryWindow(long nowNanos) {
        pausedUntilNanos = nowNanos;
    }

    /** Returns the most retries that may follow a page or a batch with this many retries. */
    public static int nextRetryLimit(int retries) {
        return Math.max(1, 2 * retries);
    }

    int besideNewEvents(long nowNanos) {
        return nowNanos - pausedUntilNanos < 0 ? 0 : size;
    }

    int whileIdle() {
        return Math.clamp(IDLE_BATCH_NANOS / nanosPerFailure, size, limit);
    }

    /** See {@link RetryQuota#startsWithLongestDue}. */
    boolean startsWithLongestDue() {
        return startsWithLongestDue;
    }

    /**
     * Chooses how the next batch starts. First retries normally come first, so a steady flow of new
     * failures could starve the older streams. While first retries keep failing, every second batch
     * therefore starts with the stream that has been due the longest.
     */
    void takeTurn(boolean hasFirstRetryFailed) {
        startsWithLongestDue = hasFirstRetryFailed && !startsWithLongestDue;
    }

    void reset() {
        restartAt(1);
        startsWithLongestDue = false;
    }

    void restartAt(int events) {
        size = events;
        limit = events;
    }

    /** Records how long the member took to reject some events, whether retried or new. */
    void onRejected(int events, long elapsedNanos) {
        nanosPerFailure = Math.max(1, elapsedNanos / events);
    }

    /**
     * Records the end of a batch.
     *
     * @param retries the failed events that the member has tried again
     * @param successes the retries that have succeeded
     * @param hasFailure true if the member has rejected a retry, or a later event of a stream
     */
    void onBatch(int retries, int successes, boolean hasFailure, long nowNanos) {
        limit = nextRetryLimit(retries);
        size = hasFailure ? Math.max(1, Math.min(size / 2, successes)) : limit;
        if (hasFailure && successes == 0) {
            pausedUntilNanos = nowNanos + FAILURE_PAUSE_NANOS;
        }
    }
}
