package io.sierra.cluster.status;

import java.util.List;

/**
 * Status of a node, for operators.
 *
 * @param syncPolicy {@code always}, {@code interval} or {@code os}
 * @param recoveryMillis time taken to open the store
 * @param watermarks the committed end of each partition
 * @param rebuild progress of rebuilding the indexes that were missing at startup
 * @param indexes index statistics of the open buckets
 */
public record NodeStatus(
        String directory,
        String syncPolicy,
        long recoveryMillis,
        List<BucketStatus> buckets,
        List<Long> watermarks,
        Mappings mappings,
        IndexRebuild rebuild,
        Indexes indexes) {

    /** Returns the number of committed sequences known to this node, including jumps. */
    public long committedEventCount() {
        return watermarks.stream().mapToLong(Long::longValue).sum();
    }

    /**
     * Statistics of the memory-mapped files.
     *
     * @param files number of files currently mapped
     * @param maxFiles limit on {@code files}
     * @param bytes total size of the mapped files
     * @param evictions files unmapped since startup because the limit was reached
     */
    public record Mappings(long files, int maxFiles, long bytes, long evictions) {}

    /**
     * Progress of rebuilding the indexes that were missing at startup.
     *
     * @param state {@code off}, {@code running}, or {@code failed} until the next attempt
     * @param buckets number of buckets that are unavailable until their indexes are rebuilt
     * @param readBytes bytes read from segments so far
     * @param plannedBytes estimated total bytes to read
     */
    public record IndexRebuild(String state, int buckets, long readBytes, long plannedBytes) {}

    /**
     * Index statistics, summed over all open buckets.
     *
     * @param pendingSeals sealed indexes that are not yet written to disk
     * @param files number of index tables: for parts, for segments outside any run, and for runs
     * @param rebuilds missing or corrupt indexes rebuilt since startup
     * @param lastError last background error of the first bucket with one; empty after a success
     * @param areMergesLate whether index merges in some bucket cannot keep up with appends
     */
    public record Indexes(
            int pendingSeals, int files, long rebuilds, String lastError, boolean areMergesLate) {}

    /**
     * The status of one bucket.
     *
     * @param state {@code writable}, {@code read-only}, {@code loading} or {@code failed}
     * @param reason why the bucket is not writable; otherwise empty
     * @param recovery result of recovery: {@code clean}, or the truncated tails and corruption
     * @param syncs file syncs since startup
     * @param writtenBytes bytes of frames written since startup
     * @param queued appends waiting in the bucket's mailbox
     */
    public record BucketStatus(
            int bucketId,
            String state,
            String reason,
            String recovery,
            int segments,
            long openSegmentLengthBytes,
            long syncs,
            long writtenBytes,
            int queued) {}
}
