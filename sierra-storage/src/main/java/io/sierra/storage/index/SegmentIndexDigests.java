package io.sierra.storage.index;

import java.io.IOException;
import java.util.Collection;

/**
 * An order-independent hash of the index entries of each segment in a range, for verifying a merged
 * index that covers several segments. The hashes computed from the merged index must equal those
 * computed by scanning each segment, so the check never needs all the entries in memory at once.
 */
public final class SegmentIndexDigests {
    private final SegmentRange segments;
    private final long[] digests;

    private SegmentIndexDigests(SegmentRange segments) {
        this.segments = segments;
        this.digests = new long[segments.length()];
    }

    /** Computes the digest of a whole segment's index. */
    public static long of(TemporarySegmentIndex index) throws IOException {
        int segment = index.segmentNumber();
        SegmentIndexDigests one = new SegmentIndexDigests(new SegmentRange(segment, segment));
        var _ = one.add(index.events());
        var _ = one.add(index.series(IndexKind.PARTITION));
        var _ = one.add(index.series(IndexKind.STREAM));
        return one.of(segment);
    }

    /**
     * Computes the digest of each segment in a run.
     *
     * @throws CorruptIndexException if entries are out of order, or belong to other segments
     */
    static SegmentIndexDigests of(SegmentRange run, Collection<IndexFile> files)
            throws IOException {
        SegmentIndexDigests all = new SegmentIndexDigests(run);
        for (IndexFile file : files) {
            boolean isValid =
                    file.header().id().kind() == IndexKind.EVENT
                            ? all.add(new EventIdIndexFile(file).cursor())
                            : all.add(new PositionIndexFile(file).cursor());
            if (!isValid)
                throw file.corrupt("index entries are out of order, or belong to other segments");
        }
        return all;
    }

    long of(int segment) {
        return digests[segment - segments.first()];
    }

    /** Digests the entries; returns false if any is out of order or outside the segment range. */
    private boolean add(EventIdIndexCursor events) throws IOException {
        long hash = 0; // no event hashes to 0
        long location = 0;
        while (events.next()) {
            int order = Long.compareUnsigned(events.hash(), hash);
            if (order < 0 || (order == 0 && events.location() < location)) return false;
            hash = events.hash();
            location = events.location();
            int segment = FrameLocation.segmentNumber(location);
            if (!segments.contains(segment)) return false;
            add(segment, IndexHash.mix(hash) + location);
        }
        return true;
    }

    private boolean add(PositionIndexCursor series) throws IOException {
        long keyHigh = 0;
        long keyLow = 0;
        long firstNumber = 0;
        while (series.next()) {
            int order = Long.compareUnsigned(series.keyHigh(), keyHigh);
            if (order == 0) order = Long.compareUnsigned(series.keyLow(), keyLow);
            if (order < 0 || (order == 0 && series.firstVersionOrSequence() < firstNumber))
                return false;
            keyHigh = series.keyHigh();
            keyLow = series.keyLow();
            firstNumber = series.firstVersionOrSequence();
            long digest = IndexHash.mix(IndexHash.mix(keyHigh) + keyLow) + firstNumber;
            digest = IndexHash.mix(digest) + (series.hasDefaultPartitionKey() ? 1 : 0);
            for (int i = 0; i < series.eventCount(); i++) {
                digest = IndexHash.mix(digest) + series.frameOffsetUnits(i);
            }
            add(series.segmentNumber(), digest);
        }
        return true;
    }

    private void add(int segment, long entry) {
        digests[segment - segments.first()] += IndexHash.mix(entry);
    }
}
