package io.sierra.storage.check;

import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentId;
import java.util.List;

/**
 * The files of one segment, as they were when they were listed.
 *
 * @param dataEnd exclusive end of the frames as the next segment tells; {@link #UNKNOWN_END} if
 *     none can
 * @param lengthBytes of the data file; 0 if there is none
 * @param indexFiles paths of its index files, those that are there
 */
public record SegmentFile(
        SegmentId id, Kind kind, long dataEnd, long lengthBytes, List<String> indexFiles) {
    /** The end has to be found by reading. */
    public static final long UNKNOWN_END = FrameWalk.UNKNOWN_END;

    /** Role of a segment in its bucket. */
    public enum Kind {
        /** It has a successor and never changes. */
        SEALED,
        /** The last one. */
        OPEN,
        /** The last one, without a beginning: after a crash, or at the very moment it is made. */
        NOT_BEGUN,
        /** There is nothing of it, but a later segment or an index proves that it had begun. */
        MISSING
    }

    public SegmentFile {
        indexFiles = List.copyOf(indexFiles);
    }

    /** Most bytes of the data file that there are to read. */
    public long dataBytes() {
        return dataEnd == UNKNOWN_END ? lengthBytes : dataEnd;
    }

    /** The same segment with another end. */
    public SegmentFile endingAt(long end) {
        return new SegmentFile(id, kind, end, lengthBytes, indexFiles);
    }

    /** Whether nobody has looked at its data file, for the archive is not to be read. */
    boolean isLeftOut() {
        return kind == Kind.SEALED && lengthBytes == 0;
    }

    /** Whether there are frames to be read. */
    public boolean hasFrames() {
        return kind == Kind.SEALED || kind == Kind.OPEN;
    }

    /** Whether a later segment has begun, so that nothing is appended to this one. */
    public boolean hasSuccessor() {
        return kind == Kind.SEALED || kind == Kind.MISSING;
    }
}
