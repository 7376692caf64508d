package io.sierra.storage.concurrent;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Limits how long a bucket's writer thread works on one kind of input in each iteration of its
 * loop. Replies, heartbeats and votes are sent only between such steps, so a limit on the number of
 * requests is not enough.
 *
 * <p>The first request of a slice always runs, so that every kind of input makes progress.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
public final class TimeSlice {
    /** Far below the election timeout, and far above the time for a full batch of usual appends. */
    public static final long LENGTH_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final LongSupplier nanoTime;
    private boolean isRunning;
    private boolean isUsedUp;
    private long startNanos;

    /** Creates a slice that is measured by a monotonic clock. */
    public TimeSlice(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    public static TimeSlice unlimited() {
        return new TimeSlice(() -> 0);
    }

    /** Begins a new slice, whose time runs from the next call of {@link #hasTimeLeft}. */
    public void restart() {
        isRunning = false;
        isUsedUp = false;
    }

    /** Returns true if another request may begin. Reads the clock. */
    public boolean hasTimeLeft() {
        long nowNanos = nanoTime.getAsLong();
        if (!isRunning) {
            isRunning = true;
            startNanos = nowNanos;
        }
        isUsedUp = nowNanos - startNanos >= LENGTH_NANOS;
        return !isUsedUp;
    }

    /** Returns true if {@link #hasTimeLeft} has returned false in this slice. */
    public boolean isExhausted() {
        return isUsedUp;
    }
}
