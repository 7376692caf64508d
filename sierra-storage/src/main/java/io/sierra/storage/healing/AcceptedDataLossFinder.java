package io.sierra.storage.healing;

import io.sierra.storage.bucket.HealableBucket;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentHeader;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.SequenceSet;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the <i>gaps</i> in a bucket's partitions: ranges of events that an operator has accepted as
 * lost. Only placeholder frames in the log record them, so the finder reads each segment that the
 * {@link AcceptedDataLossCache} does not cover, and then follows the open segment. Not thread-safe.
 */
final class AcceptedDataLossFinder {
    /** A first search saves its progress after this many segments. */
    private static final int SEGMENTS_PER_SAVE = 64;

    private final Map<Integer, SequenceSet> gaps = new TreeMap<>();
    private @Nullable AcceptedDataLossCache record;

    /** The first segment that has not been read since it was sealed. */
    private int segment;

    /** The end of the frames that were read while {@link #segment} was open. */
    private long offset = SegmentHeader.LENGTH_BYTES;

    /** Reads one segment. Returns true if all gaps up to the current end of the log are known. */
    boolean step(HealableBucket bucket) throws IOException {
        if (record == null) {
            record = AcceptedDataLossCache.read(bucket.device(), bucket.store().bucketId());
        }
        HealableBucket.OpenSegment open = bucket.openSegment();
        while (segment < open.number()) {
            boolean hasRead = addSealedSegment(bucket, record);
            segment++;
            offset = SegmentHeader.LENGTH_BYTES;
            if (hasRead) {
                record.saveIfNew(SEGMENTS_PER_SAVE);
                return false;
            }
        }
        record.saveIfNew(1);
        if (offset < open.dataEnd()) {
            add(read(bucket, offset, open.dataEnd()).gaps);
            offset = open.dataEnd();
        }
        return true;
    }

    /** Adds the gaps of the current segment. Returns true if that required reading the segment. */
    private boolean addSealedSegment(HealableBucket bucket, AcceptedDataLossCache known)
            throws IOException {
        String path = bucket.segmentId(segment).dataFile();
        if (!bucket.device().exists(path)) {
            return false;
        }
        long version =
                bucket.device().modificationStampOf(path); // first, in case the file is replaced
        Map<Integer, SequenceSet> recorded = known.gapsIn(segment, version);
        if (recorded != null) {
            add(recorded);
            return false;
        }
        // From the start, because compaction may have merged the frame at the offset.
        Scan scan = read(bucket, SegmentHeader.LENGTH_BYTES, FrameWalk.UNKNOWN_END);
        add(scan.gaps);
        if (scan.isIntact) {
            known.put(segment, version, scan.gaps);
        }
        return true;
    }

    private record Scan(Map<Integer, SequenceSet> gaps, boolean isIntact) {}

    private Scan read(HealableBucket bucket, long start, long end) throws IOException {
        Map<Integer, SequenceSet> found = new TreeMap<>();
        if (bucket.isSegmentMissing(segment)) {
            return new Scan(found, /* isIntact= */ false);
        }
        boolean isIntact = true;
        SegmentId id = bucket.segmentId(segment);
        try (ValidFrameFinder search =
                new ValidFrameFinder(id, bucket.device().openForReading(id.dataFile()))) {
            FrameWalk frames = FrameWalk.upTo(search, end).startingAt(start);
            while (frames.nextIfValid()) {
                addIfLost(frames.frame(), found);
            }
            while (frames.nextValid()) {
                isIntact = false; // the walk has skipped a corrupt range
                addIfLost(frames.frame(), found);
            }
        }
        return new Scan(found, isIntact);
    }

    private static void addIfLost(FrameReader frame, Map<Integer, SequenceSet> found) {
        if (frame.isAcceptedLoss() && frame.firstSequence() < frame.endSequence()) {
            found.merge(
                    frame.partitionId(),
                    SequenceSet.of(frame.firstSequence(), frame.endSequence()),
                    SequenceSet::plus);
        }
    }

    private void add(Map<Integer, SequenceSet> found) {
        found.forEach((partitionId, more) -> gaps.merge(partitionId, more, SequenceSet::plus));
    }

    /** Returns the gaps that were found so far, by partition id. */
    Map<Integer, SequenceSet> gaps() {
        return gaps;
    }
}
