package io.sierra.storage.erase;

import io.sierra.storage.segment.DamagedRange;
import io.sierra.storage.segment.FrameReader.Verdict;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentHeader;
import java.io.IOException;
import java.util.Objects;

/**
 * A corrupt byte range of a segment, which compaction copies unchanged.
 *
 * @param start file offset of the range
 * @param end exclusive end offset
 * @param problem a message that names the file and offset
 * @param partitionId partition of the corrupt entry, or {@link #UNKNOWN} or {@link #NONE}
 */
public record DamagedPart(long start, long end, String problem, int partitionId) {
    /** Partition id of a range that may have held entries of any partition. */
    public static final int UNKNOWN = -1;

    /** Partition id of a corrupt frame that had no events. */
    public static final int NONE = -2;

    /** Returns a range that covers a whole segment, which cannot be rewritten at all. */
    public static DamagedPart wholeSegment(String problem) {
        return new DamagedPart(0, Long.MAX_VALUE, problem, UNKNOWN);
    }

    /**
     * Returns the corrupt range that starts at the given offset.
     *
     * @param dataEnd exclusive end of the segment's frames
     * @throws IOException if the range cannot be copied unchanged: it is unreadable for now, or it
     *     is the checkpoint, by which backups distinguish the new file from the old file
     * @deprecated a {@link FrameWalk} reports the corrupt ranges that it finds
     */
    @Deprecated
    public static DamagedPart at(FrameSearch search, long start, Verdict verdict, long dataEnd)
            throws IOException {
        FrameWalk frames = FrameWalk.upTo(search, dataEnd).from(start);
        frames.next();
        return of(Objects.requireNonNull(frames.damage()), search);
    }

    /** Converts a range that a walk has found. Throws if the range cannot be copied unchanged. */
    static DamagedPart of(DamagedRange damage, FrameSearch search) throws IOException {
        if (damage.start() == SegmentHeader.LENGTH_BYTES
                || damage.end() > search.lengthBytes()
                || search.window().problemIn(damage.start(), damage.end()) != null) {
            throw search.problemAt(damage.start(), damage.end());
        }
        DamagedRange.Header header = damage.header();
        int partitionId =
                header == null ? UNKNOWN : header.kind().hasEvents() ? header.partitionId() : NONE;
        return new DamagedPart(damage.start(), damage.end(), damage.problem(), partitionId);
    }

    /** Returns true if the offset lies within this range. */
    public boolean covers(long fileOffset) {
        return start <= fileOffset && fileOffset < end;
    }
}
