package io.sierra.storage.erase;

import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;

/**
 * A corrupt byte range of a segment. Compaction cannot parse it, and so copies it unchanged.
 *
 * @param start file offset of the range
 * @param end exclusive end offset
 * @param problem a message that names the file and offset
 * @param partitionId partition of the corrupt entry, or {@link #UNKNOWN} or {@link #NONE}
 */
public record RetainedCorruptRange(long start, long end, String problem, int partitionId) {
    /** Partition id of a range that may have held entries of any partition. */
    public static final int UNKNOWN = -1;

    /** Partition id of a corrupt frame that had no events. */
    public static final int NONE = -2;

    /** Returns a range that covers a whole segment, which cannot be rewritten at all. */
    public static RetainedCorruptRange wholeSegment(String problem) {
        return new RetainedCorruptRange(0, Long.MAX_VALUE, problem, UNKNOWN);
    }

    /** Converts a range that a walk has found. Throws if the range cannot be copied unchanged. */
    static RetainedCorruptRange of(CorruptRange corruption, ValidFrameFinder search)
            throws IOException {
        if (corruption.start() == SegmentHeader.LENGTH_BYTES
                || corruption.end() > search.lengthBytes()
                || search.window().readErrorIn(corruption.start(), corruption.end()) != null) {
            throw search.corruptionErrorAt(corruption.start(), corruption.end());
        }
        CorruptRange.Header header = corruption.header();
        int partitionId =
                header == null ? UNKNOWN : header.kind().hasEvents() ? header.partitionId() : NONE;
        return new RetainedCorruptRange(
                corruption.start(), corruption.end(), corruption.problem(), partitionId);
    }

    public boolean covers(long fileOffset) {
        return start <= fileOffset && fileOffset < end;
    }
}
