package io.sierra.storage.write;

/**
 * The size thresholds of a bucket's open segment: when its in-memory index is flushed, when the
 * next file is preallocated, and when the segment is rolled before it is full.
 *
 * @param spareAfterBytes bytes appended to a segment before the next file is preallocated
 * @param sealAtCloseBytes a longer open segment is sealed on close, to shorten the next recovery
 * @param maxEvents events per {@link io.sierra.storage.index.SegmentPart}; at least 1. Bounds the
 *     heap of the open index, and the crash recovery time: replaying 256 MiB of small events on a
 *     cold JVM would take more than three seconds
 * @param maxParts parts per segment; at least 1. A lookup searches the index of each part
 */
public record SegmentSizeThresholds(
        long spareAfterBytes, long sealAtCloseBytes, int maxEvents, int maxParts) {
    /** Defaults that keep small stores small and startup fast. */
    public static final SegmentSizeThresholds DEFAULT =
            new SegmentSizeThresholds(
                    8L << 20, 1L << 20, /* maxEvents= */ 40_000, /* maxParts= */ 25);

    /** Upper bound for the heap that one event takes in the open index. */
    public static final int INDEX_BYTES_PER_EVENT = 110;

    /** Returns the number of events at which a segment is rolled. */
    public long maxEventsPerSegment() {
        return (long) maxEvents * maxParts;
    }

    /** Returns these thresholds, lowered so that in-memory indexes fit in {@code indexBytes}. */
    public SegmentSizeThresholds withMemoryLimit(long indexBytes, int bucketCount) {
        long events = indexBytes / bucketCount / BucketWriter.MAX_INDEXES / INDEX_BYTES_PER_EVENT;
        return new SegmentSizeThresholds(
                spareAfterBytes, sealAtCloseBytes, Math.clamp(events, 1, maxEvents), maxParts);
    }
}
