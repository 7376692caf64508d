package io.sierra.cluster.partition;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Throttles the copying of partition logs from this node's leaders to new replicas: limits the
 * number of concurrent copies and their total rate. Appends are not throttled. Thread-safe.
 */
public final class LogCopyThrottle {
    public static final LogCopyThrottle NONE =
            new LogCopyThrottle(Integer.MAX_VALUE, Long.MAX_VALUE);

    /** The default rate for a partition that has all its replicas. */
    public static final long REBALANCING_BYTES_PER_SECOND = 16 << 20;

    /** The default rate for a partition that lacks a replica. */
    public static final long RECOVERY_BYTES_PER_SECOND = 128 << 20;

    private final int maxPartitions;
    private final LogCopyRateLimiter rebalancing;
    private final LogCopyRateLimiter recovery;
    private int partitions;

    /** The node's limits, if this is the share of one bucket. */
    private final @Nullable LogCopyThrottle node;

    private final Map<Integer, LogCopyThrottle> buckets = new HashMap<>();
    private final LogCopyPacer synchronizer = new LogCopyPacer();

    /** When a copy of this bucket last made progress. */
    private long progressAt = Long.MIN_VALUE;

    /** Creates limits with one rate for all copies. */
    public LogCopyThrottle(int maxPartitions, long bytesPerSecond) {
        LogCopyRateLimiter rate = new LogCopyRateLimiter(bytesPerSecond);
        this.node = null;
        this.maxPartitions = maxPartitions;
        this.rebalancing = rate;
        this.recovery = rate;
    }

    private LogCopyThrottle(
            int maxPartitions,
            LogCopyRateLimiter rebalancing,
            LogCopyRateLimiter recovery,
            @Nullable LogCopyThrottle node) {
        this.node = node;
        this.maxPartitions = maxPartitions;
        this.rebalancing = rebalancing;
        this.recovery = recovery;
    }

    /** Returns limits that restore missing replicas faster than they rebalance. */
    public static LogCopyThrottle withDefaultRates(int maxPartitions) {
        return new LogCopyThrottle(
                maxPartitions,
                new LogCopyRateLimiter(REBALANCING_BYTES_PER_SECOND),
                new LogCopyRateLimiter(RECOVERY_BYTES_PER_SECOND),
                /* node= */ null);
    }

    /** Returns the limits for one bucket, whose partitions are copied together in a single slot. */
    public synchronized LogCopyThrottle ofBucket(int bucketId) {
        return equals(NONE)
                ? this
                : buckets.computeIfAbsent(
                        bucketId,
                        _ -> new LogCopyThrottle(Integer.MAX_VALUE, rebalancing, recovery, this));
    }

    /** Records when a copy last made progress, and returns that time for the copy's whole slot. */
    synchronized long progressAt(long millis) {
        progressAt = node == null ? millis : Math.max(progressAt, millis);
        return progressAt;
    }

    /** See {@link LogCopyPacer#mustWait}. */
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

    /** Returns the rate of a copy, which depends on whether its partition lacks a replica. */
    LogCopyRateLimiter rate(boolean lacksReplica) {
        return lacksReplica ? recovery : rebalancing;
    }
}
