package io.sierra.backup;

import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Finds the partitions that an old backup has stored in the wrong bucket (the group of partitions
 * that share segment files). Up to release 0.4.0, a network backup took the bucket count from the
 * connected node. After that count changed, the right bucket has a partition's whole log, but the
 * former bucket keeps a stale copy, from which events are never erased.
 */
public final class MisplacedPartitionFinder {
    private MisplacedPartitionFinder() {}

    /** Reads the bucket's last segment, whose checkpoint covers the earlier segments. */
    public static Set<Integer> find(BackupTarget target, BackupManifest backup, int bucketId)
            throws IOException {
        Set<Integer> found = new HashSet<>();
        List<SegmentCopy> copies = backup.segmentsOf(bucketId);
        if (backup.store().bucketCount() > 1 && !copies.isEmpty()) {
            try (FrameWalk frames =
                    target.walkFrames(copies.getLast(), backup.segmentIdOf(copies.getLast()))) {
                while (frames.nextValid()) {
                    FrameReader frame = frames.frame();
                    if (frame.kind() == FrameKind.CHECKPOINT) {
                        frame.checkpoint().forEach(end -> found.add(end.partitionId()));
                    } else if (frame.kind().isLogEntry()) {
                        found.add(frame.partitionId());
                    }
                }
            }
        }
        found.removeIf(id -> backup.store().partitioning().bucketOf(id) == bucketId);
        return found;
    }
}
