package io.sierra.cluster.replica;

import io.sierra.storage.resources.HeapBudgetPlan.Share;

/**
 * Memory limits of the replicas, in bytes.
 *
 * @param recentBytes per partition, for cached entries that other replicas may still need
 * @param pendingBytes per partition, for uncommitted entries; further appends are held back
 * @param messageBytes per bucket thread, for queued messages
 */
public record ReplicaMemoryLimits(long recentBytes, long pendingBytes, long messageBytes) {

    /** Limits pending entries to a fraction of a segment, as they are copied at rollover. */
    private static final int SEGMENT_DIVISOR = 16;

    /** Derives the limits from the heap size and the numbers of partitions and bucket threads. */
    public static ReplicaMemoryLimits of(int partitions, int threads, long segmentSizeBytes) {
        return new ReplicaMemoryLimits(
                Share.REPLICA_LOG_TAILS.limitBytes() / partitions,
                Math.min(
                        Share.UNCOMMITTED_PER_PARTITION.limitBytes(),
                        segmentSizeBytes / SEGMENT_DIVISOR),
                Share.REPLICA_MESSAGES.limitBytes() / threads);
    }
}
