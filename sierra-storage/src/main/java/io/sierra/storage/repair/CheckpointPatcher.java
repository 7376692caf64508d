package io.sierra.storage.repair;

import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.segment.Checkpoint.Position;
import io.sierra.storage.segment.DamagedRange;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameStamp;
import io.sierra.storage.segment.FrameWalk;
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
import java.util.function.LongConsumer;

/** Restores the position of each intact partition in the checkpoints that mark it as offline. */
final class CheckpointPatcher implements LogWalk.Listener {
    private final List<Integer> partitionIds;
    private final LogWalk walk;

    /** Partitions that are really corrupt, whose later log positions are unknown. */
    private final Set<Integer> marked = new HashSet<>();

    private final Map<SegmentId, SegmentPatch> patches = new HashMap<>();

    /** Scans a bucket in {@code view}, which must already include all other patches. */
    CheckpointPatcher(StoreFiles view, int bucketId, LongConsumer bytesRead) throws IOException {
        partitionIds = view.partitionIds(bucketId);
        walk = new LogWalk(partitionIds, this);
        for (SegmentFile segment : view.segments(bucketId)) {
            if (segment.hasFrames()) {
                try (FrameWalk frames = view.walk(segment, bytesRead)) {
                    walk.read(frames);
                }
            } else if (segment.kind() == SegmentFile.Kind.MISSING) {
                walk.noteDamage(DamagedRange.atHead(segment.id(), "missing"));
            }
        }
    }

    @Override
    public void onFrame(FrameReader frame) {
        if (frame.kind() != FrameKind.CHECKPOINT) {
            return;
        }
        List<Position> positions = new ArrayList<>();
        List<Integer> repaired = new ArrayList<>();
        for (Position position : frame.checkpoint()) {
            int id = position.partitionId();
            boolean isRepaired = position.damaged() && isWhole(id);
            positions.add(isRepaired ? walk.positionOf(id) : position);
            if (isRepaired) {
                repaired.add(id);
            } else if (position.damaged()) {
                marked.add(id);
            }
        }
        if (!repaired.isEmpty()) {
            FrameStamp stamp =
                    new FrameStamp(
                            frame.segment(),
                            frame.fileOffset(),
                            frame.durableEnd(),
                            frame.watermark());
            ByteBuffer bytes =
                    ByteBuffer.allocate(frame.storedBytes()).order(ByteOrder.LITTLE_ENDIAN);
            new FrameEncoder()
                    .encodeCheckpoint(
                            bytes,
                            stamp,
                            positions,
                            frame.carriedBytes(),
                            (int) frame.lengthBytes());
            String source =
                    "the log (checkpoint frame rewritten to clear the offline state of partitions "
                            + repaired
                            + ")";
            patches.put(
                    frame.segment(),
                    SegmentPatch.of(
                            bytes, frame.fileOffset(), new SegmentPatch.Source.Copy(source)));
        }
    }

    private boolean isWhole(int partitionId) {
        return partitionIds.contains(partitionId)
                && !marked.contains(partitionId)
                && walk.isWhole(partitionId);
    }

    /** Returns the rewritten checkpoints by segment. */
    Map<SegmentId, SegmentPatch> patches() {
        return patches;
    }

    List<Integer> intactPartitions() {
        return partitionIds.stream().filter(this::isWhole).toList();
    }
}
