package io.sierra.storage.check;

import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentId;
import java.util.List;

/**
 * The files of one segment, as of the time when they were listed.
 *
 * @param dataEnd exclusive end of the frames according to the next segment, or {@link #UNKNOWN_END}
 * @param lengthBytes the length of the data file, or 0 if it does not exist
 * @param indexFiles the paths of the existing index files
 */
public record SegmentFile(
        SegmentId id, Kind kind, long dataEnd, long lengthBytes, List<String> indexFiles) {
    /** Means that the end of the frames can only be found by reading the segment. */
    public static final long UNKNOWN_END = FrameWalk.UNKNOWN_END;

    /** The state of a segment in its bucket. */
    public enum Kind {
        /** The segment has a successor and takes no more appends. */
        SEALED,
        /** The segment is the last one, and takes the appends. */
        OPEN,
        /** The last segment is still blank: it is being created, or a crash left it. */
        NOT_BEGUN,
        /** The segment's data is absent, but a later segment or an index proves that it existed. */
        MISSING
    }

    public SegmentFile {
        indexFiles = List.copyOf(indexFiles);
    }

    /** Returns an upper bound of the bytes to read from the data file. */
    public long dataBytes() {
        return dataEnd == UNKNOWN_END ? lengthBytes : dataEnd;
    }

    public SegmentFile withDataEnd(long end) {
        return new SegmentFile(id, kind, end, lengthBytes, indexFiles);
    }

    /** Returns true if the data file was not examined, to avoid reading cold storage. */
    boolean isUnexamined() {
        return kind == Kind.SEALED && lengthBytes == 0;
    }

    public boolean hasFrames() {
        return kind == Kind.SEALED || kind == Kind.OPEN;
    }

    /** Returns true if a later segment exists, so that nothing is appended to this one. */
    public boolean hasSuccessor() {
        return kind == Kind.SEALED || kind == Kind.MISSING;
    }
}
