package io.sierra.cluster;

import java.util.List;

/**
 * Status of a node, for operators.
 *
 * @param syncPolicy {@code always}, {@code interval} or {@code os}
 * @param recoveryMillis time that opening the store took
 * @param watermarks for each partition the number of its confirmed events
 * @param mappings files that are mapped to be read
 * @param rebuild of indexes that were missing at the start
 * @param indexes of the buckets that are open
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

    /** Confirmed events of all partitions, as far as this node knows. */
    public long events() {
        return watermarks.stream().mapToLong(Long::longValue).sum();
    }

    /**
     * Files that are mapped to be read.
     *
     * @param files now
     * @param maxFiles at a time
     * @param bytes length of those that are mapped
     * @param evictions since the start, because there were too many
     */
    public record Mappings(long files, int maxFiles, long bytes, long evictions) {}

    /**
     * Rebuild of the indexes that were missing at the start.
     *
     * @param state {@code off}, {@code running}, or {@code failed} until the next attempt
     * @param buckets that are not served before their indexes are there
     * @param readBytes read from segments so far
     * @param plannedBytes estimate of all that has to be read
     */
    public record IndexRebuild(String state, int buckets, long readBytes, long plannedBytes) {}

    /**
     * Indexes of all open buckets together.
     *
     * @param pendingSeals sealed indexes that are in memory only
     * @param files sets of index files: of parts, of segments that no run covers, and runs
     * @param rebuilds indexes rebuilt since the start, because they were missing or bad
     * @param lastError last failure in the background, of the first bucket that has one; empty once
     *     it has succeeded
     * @param areMergesLate whether the merges of a bucket are slower than its appends
     */
    public record Indexes(
            int pendingSeals, int files, long rebuilds, String lastError, boolean areMergesLate) {
        /** Indexes whose merges keep up. */
        public Indexes(int pendingSeals, int files, long rebuilds, String lastError) {
            this(pendingSeals, files, rebuilds, lastError, /* areMergesLate= */ false);
        }
    }

    /**
     * One bucket.
     *
     * @param state {@code writable}, {@code read-only}, {@code loading} or {@code failed}
     * @param reason why it is not writable, else empty
     * @param recovery result of opening: {@code clean}, or truncated tails and damage
     * @param syncs of its files since the start
     * @param writtenBytes frames written since the start
     * @param queued appends waiting in its mailbox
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
