package io.sierra.storage.backup.internal.restore;

import io.sierra.storage.bucket.OfflineBucket;
import io.sierra.storage.erase.Erasure;
import io.sierra.storage.read.StreamKey;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Answers from the indexes of a standby's prepared segments. After any failure, the restore reads
 * the segment instead.
 */
record PreparedSegmentPreview(PreparedSegments prepared, List<OfflineBucket> buckets)
        implements SegmentPreview {
    @Override
    public Optional<List<Position>> checkpointOf(SegmentId segment) {
        try {
            return prepared.contains(segment)
                    ? Optional.of(bucketOf(segment).checkpointOf(segment.segmentNumber()))
                    : Optional.empty();
        } catch (IOException _) {
            return Optional.empty();
        }
    }

    @Override
    public boolean mayHoldStreamsOf(SegmentId segment, Collection<Erasure> ranges) {
        if (!prepared.contains(segment)) {
            return true;
        }
        List<StreamKey> streams =
                ranges.stream()
                        .map(range -> StreamKey.of(range.streamId(), range.partitionId()))
                        .toList();
        try {
            return bucketOf(segment).indexesAny(segment.segmentNumber(), streams);
        } catch (IOException _) {
            return true;
        }
    }

    private OfflineBucket bucketOf(SegmentId segment) {
        return buckets.get(segment.bucketId());
    }
}
