package io.sierra.cluster.partition;

/**
 * Throttles how a node's leaders copy logs to joining members: limits the number of concurrent
 * copies and their total rate. Appends are not throttled. Thread-safe.
 */
public final class CopyLimits {
    public static final CopyLimits NONE = new CopyLimits(Integer.MAX_VALUE, Long.MAX_VALUE);

    private static final long MICROS_PER_MILLI = 1_000;

    /** How far a log copy may run ahead of the rate limit; about the interval between checks. */
    private static final long AHEAD_MICROS = 50 * MICROS_PER_MILLI;

    private static final long SECOND_MICROS = 1_000 * MICROS_PER_MILLI;

    private final int maxPartitions;
    private final long bytesPerSecond;
    private int partitions;

    /** When the bytes sent so far would finish at the allowed rate, on the replicas' clock. */
    private long dueMicros = Long.MIN_VALUE / 2;

    public CopyLimits(int maxPartitions, long bytesPerSecond) {
        this.maxPartitions = maxPartitions;
        this.bytesPerSecond = bytesPerSecond;
    }

    /** Tries to acquire a copy slot, which {@link #end} releases; returns true on success. */
    synchronized boolean tryBegin() {
        if (partitions >= maxPartitions) {
            return false;
        }
        partitions++;
        return true;
    }

    synchronized void end() {
        partitions--;
    }

    /** Records sent bytes, and returns the time at which the sender may continue. */
    synchronized long sent(long nowMillis, long bytes) {
        if (bytesPerSecond == Long.MAX_VALUE) {
            return nowMillis; // NONE is shared across clocks, so it must keep no state
        }
        long now = nowMillis * MICROS_PER_MILLI;
        dueMicros = Math.max(dueMicros, now) + bytes * SECOND_MICROS / bytesPerSecond;
        return dueMicros - now <= AHEAD_MICROS ? nowMillis : dueMicros / MICROS_PER_MILLI;
    }
}
