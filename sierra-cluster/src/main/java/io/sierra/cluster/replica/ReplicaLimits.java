package io.sierra.cluster.replica;

/**
 * Memory limits of the replicas, in bytes.
 *
 * @param recentBytes per partition, for cached entries that other replicas may still need
 * @param pendingBytes per partition, for uncommitted entries; further appends are held back
 * @param messageBytes per bucket thread, for queued messages
 */
public record ReplicaLimits(long recentBytes, long pendingBytes, long messageBytes) {
    private static final long RECENT_BYTES = 64 << 20;
    private static final long PENDING_BYTES = 8 << 20;
    private static final long MESSAGE_BYTES = 64 << 20;

    /** Each limit is at most the heap size divided by this number. */
    private static final int HEAP_DIVISOR = 16;

    /** Limits pending entries to a fraction of a segment, as they are copied at rollover. */
    private static final int SEGMENT_DIVISOR = 16;

    /** Derives the limits from the heap size and the numbers of partitions and bucket threads. */
    public static ReplicaLimits of(int partitions, int threads, long segmentSizeBytes) {
        long part = Runtime.getRuntime().maxMemory() / HEAP_DIVISOR;
        return new ReplicaLimits(
                Math.min(RECENT_BYTES, part) / partitions,
                Math.min(Math.min(PENDING_BYTES, part), segmentSizeBytes / SEGMENT_DIVISOR),
                Math.min(MESSAGE_BYTES, part) / threads);
    }
}
