package io.sierra.backup.restore;

import io.sierra.backup.SegmentContentHints;
import io.sierra.storage.bucket.UnopenedBucket;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.index.StreamKey;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/**
 * Uses the indexes that a {@link StandbyDataDirectory} has already built to tell whether a segment
 * may hold a given stream, so that a restore need not scan the segment. After any failure, the
 * restore reads the segment instead.
 */
record StandbySegmentContentHints(StandbySegmentSet prepared, List<UnopenedBucket> buckets)
        implements SegmentContentHints {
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
    public boolean mayContainStreamsOf(SegmentId segment, Collection<Tombstone> ranges) {
        if (!prepared.contains(segment)) {
            return true;
        }
        List<StreamKey> streams =
                ranges.stream()
                        .map(range -> StreamKey.of(range.streamId(), range.partitionId()))
                        .toList();
        try {
            return bucketOf(segment).containsAnyStream(segment.segmentNumber(), streams);
        } catch (IOException _) {
            return true;
        }
    }

    private UnopenedBucket bucketOf(SegmentId segment) {
        return buckets.get(segment.bucketId());
    }
}
