package io.sierra.storage.repair;

import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.segment.DamagedRange;

/**
 * A part of a file.
 *
 * @param end exclusive
 */
record ByteRange(long start, long end) {
    /** End of a range that goes on to the end of the frames, which is not known. */
    static final long UNKNOWN_END = Long.MAX_VALUE;

    /** The bytes that damage has taken; all the rest if no header tells the end. */
    static ByteRange of(DamagedRange damage, SegmentFile segment) {
        boolean isToTheEnd =
                segment.dataEnd() == SegmentFile.UNKNOWN_END
                        && damage.end() >= segment.lengthBytes();
        return new ByteRange(damage.start(), isToTheEnd ? UNKNOWN_END : damage.end());
    }

    boolean hasEnd() {
        return end != UNKNOWN_END;
    }

    boolean contains(long fileOffset) {
        return start <= fileOffset && fileOffset < end;
    }
}
