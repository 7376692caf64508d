package io.sierra.storage.segment;

import org.jspecify.annotations.Nullable;

/**
 * Bytes of a segment that are not what was written.
 *
 * @param start file offset at which a frame should begin; 0 if the header of the segment is bad
 * @param end exclusive: of the next valid frame, or of the segment's data
 * @param problem file, offset, expected and actual, for people
 * @param header of the only frame there, if that can be trusted
 */
public record DamagedRange(
        int segmentNumber, long start, long end, String problem, @Nullable Header header) {
    /**
     * A frame whose body is damaged.
     *
     * @param lastLogIndex of its entry, or of the last one that a lost frame stands for
     * @param endSequence exclusive
     */
    public record Header(
            FrameKind kind,
            int partitionId,
            long lastLogIndex,
            long firstSequence,
            long endSequence) {}

    /** The header of a segment, or a segment of which nothing can be read. */
    public static DamagedRange atHead(SegmentId segment, String problem) {
        return new DamagedRange(
                segment.segmentNumber(), 0, SegmentHeader.LENGTH_BYTES, problem, null);
    }

    /** The entry that was there; null if the bytes may have been of any partition. */
    public @Nullable Header entry() {
        return header != null && header.kind().isLogEntry() ? header : null;
    }

    /** Whether entries of a partition may have been there. */
    public boolean mayHold(int partitionId) {
        Header entry = entry();
        return entry == null || entry.partitionId() == partitionId;
    }
}
