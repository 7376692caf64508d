package io.sierra.backup.repair;

import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.log.PartitionLogTracker;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.segment.FrameEncoder;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Repairs a replica's corrupt sealed segment from a backup copy whose log entries are at different
 * file offsets. That happens if the segment was healed (repaired from other replicas), which moves
 * entries. The copy replaces the start of the segment, followed by the segment's intact entries
 * that are newer than the copy. Only the entries' hash chains can prove that the two parts belong
 * together, so the caller must check the result with {@link #completesLogs}.
 */
final class SegmentRebuilder {
    private static final SegmentPatch.Source OWN_ENTRIES =
            new SegmentPatch.Source.Copy("the segment's newer entries");

    private final StoreFiles store;
    private final SegmentFile segment;
    private final List<Position> nextCheckpoint;
    private final List<Integer> partitionIds;

    SegmentRebuilder(StoreFiles store, SegmentFile segment, List<Position> nextCheckpoint) {
        this.store = store;
        this.segment = segment;
        this.nextCheckpoint = nextCheckpoint;
        this.partitionIds = store.partitionIds(segment.id().bucketId());
    }

    /** Returns true if the patched segment is intact, and ends where the next segment begins. */
    boolean completesLogs(List<SegmentPatch> patches) throws IOException {
        PatchedStoreView patched = new PatchedStoreView(store.device());
        patches.forEach(patch -> patched.add(segment.id().dataFile(), patch));
        LogWalk walk = new LogWalk(partitionIds, new LogWalk.Listener() {});
        try (FrameWalk frames =
                StoreFiles.of(patched, store.metadata()).walkFrames(segment, _ -> {})) {
            walk.replayAll(frames);
        }
        Map<Integer, Position> ends = new HashMap<>();
        partitionIds.forEach(id -> ends.put(id, Position.empty(id)));
        nextCheckpoint.forEach(end -> ends.put(end.partitionId(), end));
        return ends.values().stream()
                .allMatch(end ->
                        !end.corrupted()
                                && walk.isValidLogEnd(end)
                                && walk.isIntact(end.partitionId()));
    }

    /**
     * Returns the patches that rebuild the segment, or no patches if the entries do not fit.
     *
     * @param start the bytes of the whole copy
     * @param copy the frames of the copy, which this method closes
     */
    List<SegmentPatch> rebuild(SegmentPatch start, FrameWalk copy) throws IOException {
        Map<Integer, PartitionLogTracker<UncommittedEntry>> logs = logsOf(copy);
        MovedEntryPatchBuilder newer = new MovedEntryPatchBuilder(store, segment, start.end());
        Set<Integer> continued = new HashSet<>();
        try (FrameWalk frames = store.walkFrames(segment, _ -> {})) {
            FrameReader frame = frames.frame();
            while (frames.nextValid()) {
                if (frame.isAcceptedLoss()) {
                    return List.of(); // a repair must not undo an accepted loss
                }
                PartitionLogTracker<UncommittedEntry> log =
                        frame.kind().isLogEntry() ? logs.get(frame.partitionId()) : null;
                if (log != null && (continued.contains(log.partitionId()) || !covers(log, frame))) {
                    continued.add(log.partitionId());
                    newer.add(frame);
                }
            }
        }
        long freeBytes = segment.dataEnd() - newer.end();
        if (freeBytes != 0 && freeBytes < FrameEncoder.lengthOfEmptyFrame()) {
            return List.of();
        }
        ReplacementFrameBuilder fillers = new ReplacementFrameBuilder(segment.id(), newer.end());
        fillers.fill(segment.dataEnd());
        List<SegmentPatch> patches =
                new ArrayList<>(
                        List.of(
                                start,
                                newer.patch(OWN_ENTRIES),
                                fillers.patch(/* zerosEnd= */ 0, OWN_ENTRIES)));
        patches.removeIf(patch -> patch.start() == patch.end());
        return patches;
    }

    private Map<Integer, PartitionLogTracker<UncommittedEntry>> logsOf(FrameWalk copy)
            throws IOException {
        Map<Integer, PartitionLogTracker<UncommittedEntry>> logs = new HashMap<>();
        LogWalk walk = new LogWalk(List.of(), new LogWalk.Listener() {});
        partitionIds.forEach(
                id -> walk.trackPartition(logs.computeIfAbsent(id, PartitionLogTracker::new)));
        try (copy) {
            walk.replayAll(copy);
        }
        return logs;
    }

    /** Returns true if the log has the entry, or a committed entry in its place. */
    private static boolean covers(PartitionLogTracker<UncommittedEntry> log, FrameReader entry) {
        long index = entry.lastLogIndex();
        if (index <= log.committedIndex()) {
            return true;
        }
        if (index >= log.lastLogIndex()) {
            return index == log.lastLogIndex() && entry.digest() == log.lastDigest();
        }
        return log.uncommittedEntries().stream()
                .anyMatch(next -> next.logIndex() == index + 1 && next.chain() == entry.digest());
    }
}
