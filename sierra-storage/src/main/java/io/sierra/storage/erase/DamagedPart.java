package io.sierra.storage.erase;

import io.sierra.storage.segment.DamagedRange;
import io.sierra.storage.segment.FrameReader.Verdict;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentHeader;
import java.io.IOException;
import java.util.Objects;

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
     * @deprecated a {@link FrameWalk} tells the damage that it meets
     */
    @Deprecated
    public static DamagedPart at(FrameSearch search, long start, Verdict verdict, long dataEnd)
            throws IOException {
        FrameWalk frames = FrameWalk.upTo(search, dataEnd).from(start);
        frames.next();
        return of(Objects.requireNonNull(frames.damage()), search);
    }

    /** The same for damage that a walk has met. */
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

    /** Whether a frame that begins here is part of it. */
    public boolean covers(long fileOffset) {
        return start <= fileOffset && fileOffset < end;
    }
}
