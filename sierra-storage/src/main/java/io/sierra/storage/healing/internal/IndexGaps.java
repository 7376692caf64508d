package io.sierra.storage.healing.internal;

import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.io.MappedPages;
import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.segment.Checkpoint;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameReader;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds the segments whose indexes lack events, because the indexes were built after corruption.
 */
final class IndexGaps {
    private IndexGaps() {}

    /** Returns the segments that may hold committed events of a partition which no index lists. */
    static Set<Integer> of(HealableBucket bucket, int partitionId) throws IOException {
        Set<Integer> segments = new TreeSet<>();
        FoundEvent found = new FoundEvent();
        int laterSegment = bucket.openSegment().number();
        long end = bucket.store().watermark(partitionId).end();
        while (end > 0) {
            long last = bucket.index().lastSequenceUpTo(partitionId, end - 1, found);
            int segment = last < 0 ? 0 : FrameLocation.segmentNumber(found.location());
            if (last < 0 || (last + 1 < end && !isRunUpTo(bucket, found.location(), end))) {
                for (int number = segment; number <= laterSegment; number++) {
                    if (mayHold(bucket, number, partitionId, last + 1, end)) {
                        segments.add(number);
                    }
                }
            }
            laterSegment = segment;
            end = last < 0 ? 0 : found.firstInSegment();
        }
        return segments;
    }

    /**
     * Returns true if the frame at a location is an expired or lost run that reaches {@code end}.
     * The index lists only the first sequence of such a run, so its other sequences are not a gap.
     */
    private static boolean isRunUpTo(HealableBucket bucket, long location, long end)
            throws IOException {
        if (bucket.isMissing(FrameLocation.segmentNumber(location))) {
            return false;
        }
        try (FrameCursor cursor = bucket.store().reader().cursor()) {
            return MappedPages.read(() -> {
                FrameReader frame = cursor.moveToHeader(location);
                return frame != null && frame.kind().isHole() && frame.endSequence() >= end;
            });
        } catch (CorruptSegmentException _) {
            return false;
        }
    }

    private static boolean mayHold(
            HealableBucket bucket, int number, int partitionId, long first, long end)
            throws IOException {
        List<Checkpoint.Position> before = bucket.checkpointOf(number);
        List<Checkpoint.Position> after = bucket.checkpointOf(number + 1);
        long from =
                before == null ? 0 : ChainFragment.positionIn(before, partitionId).nextSequence();
        long to = after == null ? end : ChainFragment.positionIn(after, partitionId).nextSequence();
        return Math.max(from, first) < Math.min(to, end);
    }
}
