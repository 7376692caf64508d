package io.sierra.cluster.replica;

import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.TimeSlice;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The clock of the event loop that runs partition replicas ({@link ReplicaAgent}). It caches the
 * time of the current iteration, and decides when timers and periodic checks are due.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class EventLoopClock {
    /** Minimum interval between ticks, which run due timers and retries. */
    private static final long TICK_MILLIS = 20;

    /** Interval at which all replicas and files are checked, including idle replicas. */
    private static final long CHECK_MILLIS = 1_000;

    private final LongSupplier nanoTime;
    private final InstantSource wallClock;
    private long time;
    private long wallMillis;
    private long lastTick;
    private long nextTick;
    private long lastCheck;

    EventLoopClock(LongSupplier nanoTime, InstantSource wallClock) {
        this.nanoTime = nanoTime;
        this.wallClock = wallClock;
        this.nextTick = read();
        this.lastTick = nextTick - TICK_MILLIS;
        this.lastCheck = nextTick - CHECK_MILLIS;
    }

    /** Reads the monotonic clock, in milliseconds. Thread-safe. */
    long read() {
        return TimeUnit.NANOSECONDS.toMillis(nanoTime.getAsLong());
    }

    /** Returns the monotonic time of the current iteration, in milliseconds. */
    long time() {
        return time;
    }

    /** Returns the wall-clock time for new events. */
    long wallMillis() {
        return wallMillis;
    }

    void beginIteration(long nowNanos) {
        time = TimeUnit.NANOSECONDS.toMillis(nowNanos);
        wallMillis = wallClock.millis();
    }

    /** Updates {@link #time} after a slow step, such as a sync. */
    void refresh() {
        time = read();
    }

    TimeSlice newTimeSlice() {
        return new TimeSlice(nanoTime);
    }

    boolean isTickDue() {
        return time >= nextTick;
    }

    long nanosUntilTick(long nowNanos) {
        return TimeUnit.MILLISECONDS.toNanos(nextTick) - nowNanos;
    }

    /** Starts a tick; returns true if the periodic check of all replicas and files is due too. */
    boolean beginTick() {
        lastTick = time;
        nextTick = time + CHECK_MILLIS;
        boolean isCheckDue = time - lastCheck >= CHECK_MILLIS;
        if (isCheckDue) {
            lastCheck = time;
        }
        return isCheckDue;
    }

    /** Makes a tick with the periodic check due in the current iteration. */
    void checkNow() {
        nextTick = time;
        lastCheck = time - CHECK_MILLIS;
    }

    void tickNotLaterThan(long dueAt) {
        nextTick = Math.min(nextTick, Math.max(dueAt, lastTick + TICK_MILLIS));
    }
}
