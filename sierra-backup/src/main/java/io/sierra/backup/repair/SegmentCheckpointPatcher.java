package io.sierra.backup.repair;

import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongConsumer;

/**
 * Brings a repaired partition back online in the segment checkpoints. A checkpoint is the record at
 * the start of a segment that holds each partition's log position, or marks the partition as
 * offline. Once the partition's log is intact, this class replaces each such mark with the
 * position. On a single server, that is the end of the log at that point; a replica needs a {@link
 * SafeCheckpointPositionFinder}.
 */
final class SegmentCheckpointPatcher implements LogWalk.Listener {
    private final List<Integer> partitionIds;
    private final LogWalk walk;

    /** Partitions that are really corrupt, whose later log positions are unknown. */
    private final Set<Integer> marked = new HashSet<>();

    /** By partition id; empty on a single server. */
    private final Map<Integer, SafeCheckpointPositionFinder> replicas = new HashMap<>();

    private final List<MarkedCheckpoint> checkpoints = new ArrayList<>();

    /** A checkpoint frame, and the log ends of its marked partitions that are intact so far. */
    private record MarkedCheckpoint(
            FrameStamp stamp,
            List<Position> positions,
            long carriedBytes,
            int lengthBytes,
            int storedBytes,
            Map<Integer, Position> logEnds) {}

    /** Scans a bucket in {@code view}, which must already include all other patches. */
    SegmentCheckpointPatcher(StoreFiles view, int bucketId, LongConsumer bytesRead)
            throws IOException {
        partitionIds = view.partitionIds(bucketId);
        walk = new LogWalk(partitionIds, this);
        if (view.metadata().features().contains(FormatFeatures.REPLICAS)) {
            partitionIds.forEach(
                    id -> replicas.put(id, new SafeCheckpointPositionFinder(id, walk)));
        }
        for (SegmentFile segment : view.segments(bucketId)) {
            if (segment.hasFrames()) {
                try (FrameWalk frames = view.walkFrames(segment, bytesRead)) {
                    walk.replayAll(frames);
                }
            } else if (segment.kind() == SegmentFile.Kind.MISSING) {
                walk.recordCorruption(CorruptRange.ofSegmentHeader(segment.id(), "missing"));
            }
        }
    }

    @Override
    public void onFrame(FrameReader frame) {
        if (frame.kind() != FrameKind.CHECKPOINT) {
            return;
        }
        List<Position> positions = frame.checkpoint();
        Map<Integer, Position> logEnds = new HashMap<>();
        for (Position position : positions) {
            int id = position.partitionId();
            if (position.corrupted() && isWhole(id)) {
                logEnds.put(id, walk.positionOf(id));
                SafeCheckpointPositionFinder replica = replicas.get(id);
                if (replica != null) {
                    replica.onMark(frame.segment(), position);
                }
            } else if (position.corrupted()) {
                marked.add(id);
            }
        }
        if (!logEnds.isEmpty()) {
            FrameStamp stamp =
                    new FrameStamp(
                            frame.segment(),
                            frame.fileOffset(),
                            frame.durableEndOffset(),
                            frame.watermark());
            checkpoints.add(
                    new MarkedCheckpoint(
                            stamp,
                            positions,
                            frame.carriedOverBytes(),
                            (int) frame.lengthBytes(),
                            frame.storedBytes(),
                            logEnds));
        }
    }

    @Override
    public void onEntry(FrameReader entry) {
        SafeCheckpointPositionFinder replica = replicas.get(entry.partitionId());
        if (replica != null) {
            replica.onEntry(entry);
        }
    }

    /** Returns the rewritten checkpoints by segment. */
    Map<SegmentId, SegmentPatch> patches() {
        Set<Integer> intact = Set.copyOf(intactPartitions());
        Map<SegmentId, SegmentPatch> patches = new HashMap<>();
        for (MarkedCheckpoint checkpoint : checkpoints) {
            SegmentId segment = checkpoint.stamp.segment();
            Map<Integer, Position> restored = new TreeMap<>();
            checkpoint.logEnds.forEach((id, end) -> {
                SafeCheckpointPositionFinder replica = replicas.get(id);
                if (replica == null) {
                    restored.put(id, end);
                } else if (intact.contains(id)) {
                    restored.put(id, replica.positionIn(segment));
                }
            });
            if (!restored.isEmpty()) {
                patches.put(segment, rewrite(checkpoint, restored));
            }
        }
        return patches;
    }

    private static SegmentPatch rewrite(
            MarkedCheckpoint checkpoint, Map<Integer, Position> restored) {
        List<Position> positions =
                checkpoint.positions.stream()
                        .map(old -> restored.getOrDefault(old.partitionId(), old))
                        .toList();
        ByteBuffer bytes =
                ByteBuffer.allocate(checkpoint.storedBytes).order(ByteOrder.LITTLE_ENDIAN);
        new FrameEncoder()
                .encodeCheckpoint(
                        bytes,
                        checkpoint.stamp,
                        positions,
                        checkpoint.carriedBytes,
                        checkpoint.lengthBytes);
        String source =
                "the log (checkpoint frame rewritten to clear the offline state of partitions "
                        + restored.keySet()
                        + ")";
        return SegmentPatch.of(
                bytes, checkpoint.stamp.fileOffset(), new SegmentPatch.Source.Copy(source));
    }

    /** Returns the partitions that can be online after the patches. */
    List<Integer> intactPartitions() {
        return partitionIds.stream().filter(id -> isWhole(id) && hasPositions(id)).toList();
    }

    /** Returns the partitions that stay offline because no position is safe. */
    List<Integer> partitionsWithoutPosition() {
        return partitionIds.stream().filter(id -> !hasPositions(id)).toList();
    }

    private boolean hasPositions(int partitionId) {
        SafeCheckpointPositionFinder replica = replicas.get(partitionId);
        return replica == null || replica.hasAllPositions();
    }

    private boolean isWhole(int partitionId) {
        return partitionIds.contains(partitionId)
                && !marked.contains(partitionId)
                && walk.isIntact(partitionId);
    }
}
