package io.sierra.storage.index;

import io.sierra.storage.segment.RecoveryBookmark;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A section of a segment that is indexed on its own: the events that were committed between two
 * {@link RecoveryBookmark}s. A large segment is indexed in parts, to bound heap use and recovery
 * time. The parts' indexes are joined after the segment is sealed.
 *
 * @param number zero-based position within the segment
 * @param from null at the start of the segment
 * @param to null at the end of the segment
 */
public record SegmentPart(
        int number, @Nullable RecoveryBookmark from, @Nullable RecoveryBookmark to) {
    /** The part that spans one or more whole segments. */
    public static final SegmentPart WHOLE = new SegmentPart(0, null, null);

    /** Returns a temporary part, which a rebuild spills to disk and whose frames are not reread. */
    static SegmentPart temporary(int number) {
        return new SegmentPart(number, null, RecoveryBookmark.at(0));
    }

    /** Combines a segment and part number into one value that sorts in log order. */
    static long position(int segment, int number) {
        return (long) segment << Integer.SIZE | number;
    }

    boolean isWhole() {
        return from == null && to == null;
    }

    boolean isLast() {
        return to == null;
    }

    /** Returns the file offset at which a scan of this part starts; 0 for the first part. */
    public long startOffset() {
        return from == null ? 0 : from.fileOffset();
    }

    SegmentPart endingAt(RecoveryBookmark bookmark) {
        return new SegmentPart(number, from, bookmark);
    }

    /** Returns the remainder of the segment after this part, which must not be the last part. */
    SegmentPart rest() {
        return new SegmentPart(number + 1, Objects.requireNonNull(to), null);
    }

    /** Returns the part number used in file names; see {@link IndexFileId#part}. */
    int fileNumber() {
        return isWhole() ? IndexFileId.NO_PART : number;
    }
}
