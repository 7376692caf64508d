package io.sierra.cluster.partition;

import io.sierra.protocol.internal.Internal;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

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

    /** The node's limits, if this is the share of one bucket. */
    private final @Nullable CopyLimits node;

    private final Map<Integer, CopyLimits> buckets = new HashMap<>();
    private final LogCopySynchronizer synchronizer = new LogCopySynchronizer();

    /** When a copy of this bucket last made progress. */
    private long progressAt = Long.MIN_VALUE;

    /** When the bytes sent so far would finish at the allowed rate, on the replicas' clock. */
    private long dueMicros = Long.MIN_VALUE / 2;

    public CopyLimits(int maxPartitions, long bytesPerSecond) {
        this(maxPartitions, bytesPerSecond, /* node= */ null);
    }

    private CopyLimits(int maxPartitions, long bytesPerSecond, @Nullable CopyLimits node) {
        this.node = node;
        this.maxPartitions = maxPartitions;
        this.bytesPerSecond = bytesPerSecond;
    }

    /** Returns the limits for one bucket, whose partitions are copied together in a single slot. */
    @Internal
    public synchronized CopyLimits ofBucket(int bucketId) {
        return equals(NONE)
                ? this
                : buckets.computeIfAbsent(
                        bucketId, _ -> new CopyLimits(Integer.MAX_VALUE, bytesPerSecond, this));
    }

    /** Records when a copy last made progress, and returns that time for the copy's whole slot. */
    synchronized long progressAt(long millis) {
        progressAt = node == null ? millis : Math.max(progressAt, millis);
        return progressAt;
    }

    /** See {@link LogCopySynchronizer#mustWait}. */
    boolean mustWait(LeaderState.MemberProgress copy, int segment, long nowMillis) {
        return node != null && synchronizer.mustWait(copy, segment, nowMillis);
    }

    /** Tries to acquire a copy slot, which {@link #end} releases; returns true on success. */
    synchronized boolean tryBegin() {
        if (partitions >= maxPartitions || (partitions == 0 && node != null && !node.tryBegin())) {
            return false;
        }
        partitions++;
        return true;
    }

    synchronized void end() {
        if (--partitions == 0 && node != null) {
            synchronizer.clear();
            node.end();
        }
    }

    /** Records sent bytes, and returns the time at which the sender may continue. */
    synchronized long sent(long nowMillis, long bytes) {
        if (node != null) {
            return node.sent(nowMillis, bytes);
        }
        if (bytesPerSecond == Long.MAX_VALUE) {
            return nowMillis; // NONE is shared across clocks, so it must keep no state
        }
        long now = nowMillis * MICROS_PER_MILLI;
        dueMicros = Math.max(dueMicros, now) + bytes * SECOND_MICROS / bytesPerSecond;
        return dueMicros - now <= AHEAD_MICROS ? nowMillis : dueMicros / MICROS_PER_MILLI;
    }
}
