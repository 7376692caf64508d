package io.sierra.backup.repair;

import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Detects that a backup's copy of a segment starts at other log entries than the segment does now,
 * because healing (repair from other replicas) has moved entries between segments. A repair from
 * such a copy would drop the entries that have moved into the segment, or repeat those that have
 * moved to the previous segment.
 */
record SegmentStartMismatchCheck(StoreFiles view, SegmentFile segment) {

    /** Returns true if intact entries contradict the checkpoint of a copy. */
    boolean hasMovedFrom(List<Position> checkpoint) throws IOException {
        if (!segment.hasFrames() || view.checkpoint(segment.id()).equals(Optional.of(checkpoint))) {
            return false;
        }
        Map<Integer, Position> starts = new HashMap<>();
        view.partitionIds(segment.id().bucketId())
                .forEach(id -> starts.put(id, Position.empty(id)));
        checkpoint.forEach(start -> starts.put(start.partitionId(), start));
        starts.values().removeIf(Position::corrupted);
        return hasEntryBefore(starts) || predecessorEndsAfter(starts);
    }

    private boolean hasEntryBefore(Map<Integer, Position> starts) throws IOException {
        try (FrameWalk frames = view.walkFrames(segment, _ -> {})) {
            FrameReader frame = frames.frame();
            while (frames.nextValid()) {
                Position start = frame.kind().isLogEntry() ? starts.get(frame.partitionId()) : null;
                if (start != null && frame.logIndex() <= start.lastLogIndex()) {
                    return true;
                }
            }
        }
        return false;
    }

    private boolean predecessorEndsAfter(Map<Integer, Position> starts) throws IOException {
        int number = segment.id().segmentNumber();
        if (number == 0) {
            return false;
        }
        SegmentFile predecessor = view.segments(segment.id().bucketId()).get(number - 1);
        if (!predecessor.hasFrames()) {
            return false;
        }
        LogWalk walk = new LogWalk(starts.keySet(), new LogWalk.Listener() {});
        try (FrameWalk frames =
                view.walkFrames(RepairPlanner.withEnd(view, predecessor), _ -> {})) {
            walk.replayAll(frames);
        }
        // Uncommitted entries may follow the start, because the segment has copies of them.
        return starts.values().stream()
                .anyMatch(start ->
                        walk.isIntact(start.partitionId())
                                && walk.positionOf(start.partitionId()).lastLogIndex()
                                        > start.lastLogIndex()
                                && !walk.isValidLogEnd(start));
    }
}
