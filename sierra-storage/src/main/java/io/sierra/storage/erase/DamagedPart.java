package io.sierra.storage.erase;

import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameReader.Verdict;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.SegmentHeader;
import java.io.IOException;

/**
 * Bytes of a segment that do not verify, and from which nothing can be erased.
 *
 * @param start file offset
 * @param end exclusive
 * @param problem for people; names file and offset
 * @param partitionId of the entry that was there; {@link #UNKNOWN} if its header does not tell,
 *     {@link #NONE} if it was no entry
 */
public record DamagedPart(long start, long end, String problem, int partitionId) {
    /** In the place of a partition's id: these bytes may be of any entries. */
    public static final int UNKNOWN = -1;

    /** In the place of a partition's id: this frame had no events. */
    public static final int NONE = -2;

    /** A segment of which nothing can be written again. */
    public static DamagedPart wholeSegment(String problem) {
        return new DamagedPart(0, Long.MAX_VALUE, problem, UNKNOWN);
    }

    /**
     * The damage that a look has just met. It can be copied to a new file as it is.
     *
     * @param dataEnd exclusive end of the segment's frames
     * @throws IOException if it cannot: the disk may read it yet, or it is the checkpoint, by which
     *     backups tell the new file from the old one
     */
    public static DamagedPart at(FrameSearch search, long start, Verdict verdict, long dataEnd)
            throws IOException {
        int partitionId = UNKNOWN;
        if (verdict == Verdict.DAMAGED_BODY) {
            partitionId = search.frame().kind().hasEvents() ? search.frame().partitionId() : NONE;
        }
        long next = search.damageEnd(verdict);
        long end = next < 0 ? dataEnd : Math.min(next, dataEnd);
        CorruptSegmentException problem = search.problemAt(start, end);
        if (start == SegmentHeader.LENGTH_BYTES
                || end > search.lengthBytes()
                || search.window().problemIn(start, end) != null) {
            throw problem;
        }
        return new DamagedPart(start, end, String.valueOf(problem.getMessage()), partitionId);
    }

    /** Whether a frame that begins here is part of it. */
    public boolean covers(long fileOffset) {
        return start <= fileOffset && fileOffset < end;
    }
}
