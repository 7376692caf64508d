package io.sierra.cluster.partition;

/**
 * A limit in bytes per second, shared by the transfers that copy partition logs to new replicas.
 * Thread-safe.
 */
final class LogCopyRateLimiter {
    private static final long MICROS_PER_MILLI = 1_000;
    private static final long SECOND_MICROS = 1_000 * MICROS_PER_MILLI;

    /** How far a log copy may run ahead of the rate limit; about the interval between checks. */
    private static final long AHEAD_MICROS = 50 * MICROS_PER_MILLI;

    private final long bytesPerSecond;

    /** When the bytes sent so far would finish at the allowed rate, on the replicas' clock. */
    private long dueMicros = Long.MIN_VALUE / 2;

    LogCopyRateLimiter(long bytesPerSecond) {
        this.bytesPerSecond = bytesPerSecond;
    }

    /** Records sent bytes, and returns the time at which the sender may continue. */
    synchronized long sent(long nowMillis, long bytes) {
        if (bytesPerSecond == Long.MAX_VALUE) {
            return nowMillis; // LogCopyThrottle.NONE is shared across clocks, so it must keep no
            // state
        }
        long now = nowMillis * MICROS_PER_MILLI;
        dueMicros = Math.max(dueMicros, now) + bytes * SECOND_MICROS / bytesPerSecond;
        return dueMicros - now <= AHEAD_MICROS ? nowMillis : dueMicros / MICROS_PER_MILLI;
    }
}
