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

    /** The default rate for a partition that has all its replicas. */
    @Internal public static final long REBALANCING_BYTES_PER_SECOND = 16 << 20;

    /** The default rate for a partition that lacks a replica. */
    @Internal public static final long RECOVERY_BYTES_PER_SECOND = 128 << 20;

    private final int maxPartitions;
    private final CopyRateLimit rebalancing;
    private final CopyRateLimit recovery;
    private int partitions;

    /** The node's limits, if this is the share of one bucket. */
    private final @Nullable CopyLimits node;

    private final Map<Integer, CopyLimits> buckets = new HashMap<>();
    private final LogCopySynchronizer synchronizer = new LogCopySynchronizer();

    /** When a copy of this bucket last made progress. */
    private long progressAt = Long.MIN_VALUE;

    /** Creates limits with one rate for all copies. */
    public CopyLimits(int maxPartitions, long bytesPerSecond) {
        CopyRateLimit rate = new CopyRateLimit(bytesPerSecond);
        this.node = null;
        this.maxPartitions = maxPartitions;
        this.rebalancing = rate;
        this.recovery = rate;
    }

    private CopyLimits(
            int maxPartitions,
            CopyRateLimit rebalancing,
            CopyRateLimit recovery,
            @Nullable CopyLimits node) {
        this.node = node;
        this.maxPartitions = maxPartitions;
        this.rebalancing = rebalancing;
        this.recovery = recovery;
    }

    /** Returns limits that restore missing replicas faster than they rebalance. */
    @Internal
    public static CopyLimits withDefaultRates(int maxPartitions) {
        return new CopyLimits(
                maxPartitions,
                new CopyRateLimit(REBALANCING_BYTES_PER_SECOND),
                new CopyRateLimit(RECOVERY_BYTES_PER_SECOND),
                /* node= */ null);
    }

    /** Returns the limits for one bucket, whose partitions are copied together in a single slot. */
    @Internal
    public synchronized CopyLimits ofBucket(int bucketId) {
        return equals(NONE)
                ? this
                : buckets.computeIfAbsent(
                        bucketId,
                        _ -> new CopyLimits(Integer.MAX_VALUE, rebalancing, recovery, this));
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

    /** Returns the rate of a copy, which depends on whether its partition lacks a replica. */
    CopyRateLimit rate(boolean lacksReplica) {
        return lacksReplica ? recovery : rebalancing;
    }
}
