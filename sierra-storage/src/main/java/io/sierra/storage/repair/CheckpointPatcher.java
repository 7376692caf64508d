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

/** Gives a partition whose log is whole its position back in each checkpoint that marks it. */
final class CheckpointPatcher implements LogWalk.Listener {
    private final List<Integer> partitionIds;
    private final LogWalk walk;

    /**
     * Partitions that a checkpoint calls damaged with reason: their logs are not known after it.
     */
    private final Set<Integer> marked = new HashSet<>();

    private final Map<SegmentId, Patch> patches = new HashMap<>();

    /**
     * Walks over a bucket.
     *
     * @param view the store with all other patches
     */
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
                    Patch.of(bytes, frame.fileOffset(), new Patch.Source.Copy(source)));
        }
    }

    private boolean isWhole(int partitionId) {
        return partitionIds.contains(partitionId)
                && !marked.contains(partitionId)
                && walk.isWhole(partitionId);
    }

    /** The checkpoints that change. */
    Map<SegmentId, Patch> patches() {
        return patches;
    }

    /** Partitions that have lost nothing. */
    List<Integer> whole() {
        return partitionIds.stream().filter(this::isWhole).toList();
    }
}
