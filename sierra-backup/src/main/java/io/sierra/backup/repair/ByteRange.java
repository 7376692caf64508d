package io.sierra.backup.repair;

import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.segment.CorruptRange;

/** A range of file offsets; {@code end} is exclusive. */
record ByteRange(long start, long end) {
    /** The end of a range that extends to the unknown end of the segment's frames. */
    static final long UNKNOWN_END = Long.MAX_VALUE;

    /** Returns the corrupt range, open-ended if it reaches the unknown end of the segment. */
    static ByteRange of(CorruptRange corruption, SegmentFile segment) {
        boolean isToTheEnd =
                segment.dataEnd() == SegmentFile.UNKNOWN_END
                        && corruption.end() >= segment.lengthBytes();
        return new ByteRange(corruption.start(), isToTheEnd ? UNKNOWN_END : corruption.end());
    }

    boolean hasEnd() {
        return end != UNKNOWN_END;
    }

    boolean contains(long fileOffset) {
        return start <= fileOffset && fileOffset < end;
    }
}
