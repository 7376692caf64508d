package io.sierra.storage.bucket;

/**
 * Lengths of an open segment from which on its index is written, a next one is prepared, and that
 * is begun though there is room left.
 *
 * @param spareAfterBytes bytes added to a segment before a file for the next one is prepared
 * @param sealAtCloseBytes an open segment with more than this is sealed when the store is closed,
 *     because the next start would read its last part
 * @param maxEvents of a {@link io.sierra.storage.index.Part}; 1 or more. Its index is on the heap
 *     until it has so many, and a start after a crash reads its frames, with code that is not
 *     compiled yet: 256 MiB of small events would take more than three seconds
 * @param maxParts of a segment; 1 or more. Look-ups ask the table of each one
 */
public record SegmentLengths(
        long spareAfterBytes, long sealAtCloseBytes, int maxEvents, int maxParts) {
    /** Default lengths: small stores stay small, and a start takes no longer than it has to. */
    public static final SegmentLengths DEFAULT =
            new SegmentLengths(8L << 20, 1L << 20, /* maxEvents= */ 40_000, /* maxParts= */ 25);

    /** Most heap that an event takes in the index of its part. */
    private static final int INDEX_BYTES_PER_EVENT = 110;

    /** Lengths of segments that have one part. */
    public SegmentLengths(long spareAfterBytes, long sealAtCloseBytes, int maxEvents) {
        this(spareAfterBytes, sealAtCloseBytes, maxEvents, /* maxParts= */ 1);
    }

    /** Events with which a segment ends. */
    public long segmentEvents() {
        return (long) maxEvents * maxParts;
    }

    /**
     * These lengths, or shorter ones, so that indexes which are not in files yet take at most so
     * much heap.
     */
    public SegmentLengths within(long indexBytes, int bucketCount) {
        long events = indexBytes / bucketCount / BucketWriter.MAX_INDEXES / INDEX_BYTES_PER_EVENT;
        return new SegmentLengths(
                spareAfterBytes, sealAtCloseBytes, Math.clamp(events, 1, maxEvents), maxParts);
    }
}
