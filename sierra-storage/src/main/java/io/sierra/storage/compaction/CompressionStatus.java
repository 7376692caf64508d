package io.sierra.storage.compaction;

/**
 * The progress of segment compression. Segments in cold storage are not counted.
 *
 * @param storedBytes size of the compressed segments' files
 * @param logicalBytes size of the compressed segments' frames
 * @param pendingSegments segments that are waiting to be compressed
 * @param problem why a segment cannot be compressed; empty if there is no problem
 */
public record CompressionStatus(
        int compressedSegments,
        long storedBytes,
        long logicalBytes,
        int pendingSegments,
        String problem) {
    public static final CompressionStatus NONE = new CompressionStatus(0, 0, 0, 0, "");

    /** Returns the sum of both statuses, with the first problem. */
    public CompressionStatus plus(CompressionStatus other) {
        return new CompressionStatus(
                compressedSegments + other.compressedSegments,
                storedBytes + other.storedBytes,
                logicalBytes + other.logicalBytes,
                pendingSegments + other.pendingSegments,
                problem.isEmpty() ? other.problem : problem);
    }
}
