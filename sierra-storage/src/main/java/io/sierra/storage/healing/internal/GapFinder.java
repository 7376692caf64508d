package io.sierra.storage.healing.internal;

import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.internal.SequenceSet;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameSearch;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;

/**
 * Finds the accepted losses in a bucket. Only their frames record them, so the finder reads each
 * segment, and then follows the open segment. Not thread-safe.
 */
final class GapFinder {
    private final Map<Integer, SequenceSet> gaps = new TreeMap<>();

    /** The first segment that has not been read since it was sealed. */
    private int segment;

    /** The end of the frames that were read while {@link #segment} was open. */
    private long offset = SegmentHeader.LENGTH_BYTES;

    /** Reads one segment. Returns true if all gaps up to the current end of the log are known. */
    boolean step(HealableBucket bucket) throws IOException {
        HealableBucket.OpenSegment open = bucket.openSegment();
        if (segment < open.number()) {
            // From the start, because compaction may have merged the frame at the offset.
            read(bucket, SegmentHeader.LENGTH_BYTES, FrameWalk.UNKNOWN_END);
            segment++;
            offset = SegmentHeader.LENGTH_BYTES;
            return false;
        }
        if (offset < open.dataEnd()) {
            read(bucket, offset, open.dataEnd());
            offset = open.dataEnd();
        }
        return true;
    }

    private void read(HealableBucket bucket, long start, long end) throws IOException {
        if (bucket.isMissing(segment)) {
            return;
        }
        SegmentId id = bucket.segment(segment);
        try (FrameSearch search =
                new FrameSearch(id, bucket.device().openForReading(id.dataFile()))) {
            FrameWalk frames = FrameWalk.upTo(search, end).from(start);
            while (frames.nextValid()) {
                FrameReader frame = frames.frame();
                if (frame.kind() == FrameKind.LOST && frame.firstSequence() < frame.endSequence()) {
                    gaps.merge(
                            frame.partitionId(),
                            SequenceSet.of(frame.firstSequence(), frame.endSequence()),
                            SequenceSet::plus);
                }
            }
        }
    }

    /** Returns the gaps that were found so far, by partition id. */
    Map<Integer, SequenceSet> gaps() {
        return gaps;
    }
}
