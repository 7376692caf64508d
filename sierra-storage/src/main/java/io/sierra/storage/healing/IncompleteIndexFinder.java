package io.sierra.storage.healing;

import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.segment.CorruptSegmentException;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.SegmentCheckpoint;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * Finds the segments whose indexes lack events, because the indexes were built while the segments
 * were corrupt.
 */
final class IncompleteIndexFinder {
    private IncompleteIndexFinder() {}

    /** Returns the segments that may hold committed events of a partition which no index lists. */
    static Set<Integer> of(HealableBucket bucket, int partitionId) throws IOException {
        Set<Integer> segments = new TreeSet<>();
        FoundEvent found = new FoundEvent();
        int laterSegment = bucket.openSegment().number();
        long end = bucket.store().watermark(partitionId).endSequence();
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
            end = last < 0 ? 0 : found.firstNumberInSegment();
        }
        return segments;
    }

    /**
     * Returns true if the frame at a location is an expired or lost run that reaches {@code end}.
     * The index lists only the first sequence of such a run, so its other sequences are not a gap.
     */
    private static boolean isRunUpTo(HealableBucket bucket, long location, long end)
            throws IOException {
        if (bucket.isSegmentMissing(FrameLocation.segmentNumber(location))) {
            return false;
        }
        try (FrameCursor cursor = bucket.store().reader().cursor()) {
            return MappedPageGuard.read(() -> {
                FrameReader frame = cursor.moveToHeader(location);
                return frame != null && frame.kind().isGapMarker() && frame.endSequence() >= end;
            });
        } catch (CorruptSegmentException _) {
            return false;
        }
    }

    private static boolean mayHold(
            HealableBucket bucket, int number, int partitionId, long first, long end)
            throws IOException {
        List<SegmentCheckpoint.Position> before = bucket.checkpointOf(number);
        List<SegmentCheckpoint.Position> after = bucket.checkpointOf(number + 1);
        long from =
                before == null
                        ? 0
                        : HashChainFragment.positionIn(before, partitionId).nextSequence();
        long to =
                after == null
                        ? end
                        : HashChainFragment.positionIn(after, partitionId).nextSequence();
        return Math.max(from, first) < Math.min(to, end);
    }
}
