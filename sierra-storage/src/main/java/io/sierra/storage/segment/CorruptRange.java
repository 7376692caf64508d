package io.sierra.storage.segment;

import org.jspecify.annotations.Nullable;

/**
 * A corrupt byte range in a segment file, from the offset at which a frame should start to the next
 * valid frame.
 *
 * @param start file offset at which a frame should start; 0 if the segment header is corrupt
 * @param end exclusive: the offset of the next valid frame, or the end of the segment's data
 * @param problem human-readable description, with file, offset, expected and actual value
 * @param header the header of the range's only frame, if the header is intact
 */
public record CorruptRange(
        int segmentNumber, long start, long end, String problem, @Nullable Header header) {
    /**
     * The intact header of a frame whose body is corrupt.
     *
     * @param lastLogIndex the entry's log index, or the last index that a loss marker covers
     * @param endSequence exclusive
     */
    public record Header(
            FrameKind kind,
            int partitionId,
            long lastLogIndex,
            long firstSequence,
            long endSequence) {}

    /** Returns the range for a corrupt segment header, or for a completely unreadable segment. */
    public static CorruptRange ofSegmentHeader(SegmentId segment, String problem) {
        return new CorruptRange(
                segment.segmentNumber(), 0, SegmentHeader.LENGTH_BYTES, problem, null);
    }

    /** Returns the header of the corrupt log entry, or null if its partition is unknown. */
    public @Nullable Header entryHeader() {
        return header != null && header.kind().isLogEntry() ? header : null;
    }

    public boolean mayContainPartition(int partitionId) {
        Header entry = entryHeader();
        return entry == null || entry.partitionId() == partitionId;
    }
}
