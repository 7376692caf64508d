package io.sierra.backup;

import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.targets.Sha256;
import io.sierra.storage.check.LogEnd;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.log.LogWalk;
import io.sierra.storage.log.PartitionLogTracker;
import io.sierra.storage.log.UncommittedEntry;
import io.sierra.storage.segment.FrameKind;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentCheckpoint.Position;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Checks, before an incremental backup, that the store still continues the history of its newest
 * backup, which a restored store may not. Each log entry's digest (hash) covers all earlier entries
 * of its partition, so it is enough to compare the last backed-up segment of each bucket.
 *
 * <pre>
 * at the offset of a backed-up transaction   the partition's log in the store must contain
 * the store has the same digest              nothing more
 * compaction or healing wrote either frame   the backup's last committed entry
 * the store has anything else                that transaction
 * </pre>
 *
 * <p>The checkpoints must agree, unless healing may have moved the start of the segment. Every
 * partition then counts as rewritten.
 */
record BackupDivergenceCheck(StoreFiles store, BackupTarget target, SegmentReuseChecker reusable) {

    /** Throws if the store lacks events of the backup, except through deletion or corruption. */
    void run(List<BackupManifest> oldestFirst) throws IOException {
        for (int bucketId = 0; bucketId < store.metadata().bucketCount(); bucketId++) {
            List<SegmentFile> files = store.segments(bucketId);
            for (BackupManifest backup : oldestFirst.reversed()) {
                List<SegmentCopy> copies = backup.segmentsOf(bucketId);
                if (!copies.isEmpty()
                        && copies.getLast().corruptions().isEmpty()
                        && compare(files, copies.getLast())) {
                    break;
                }
            }
        }
    }

    /** Returns false if lost or corrupt files prevent the comparison. */
    private boolean compare(List<SegmentFile> files, SegmentCopy copy) throws IOException {
        int number = copy.segmentNumber();
        require(!files.isEmpty(), copy);
        SegmentFile file = files.get(Math.min(number, files.size() - 1));
        if (file.kind() == SegmentFile.Kind.MISSING) {
            return false;
        }
        require(number < files.size() && file.hasFrames(), copy);
        if (store.headerCorruption(file.id()) != null) {
            return false;
        }
        if (reusable.isReusable(copy)) {
            LogEntryPresenceCheck search =
                    new LogEntryPresenceCheck(store, unmatchedEntries(file, copy));
            require(search.containsAllEntries(files, number), copy);
            return true;
        }
        if (BackupCut.rewriteMarker(store, file) != 0
                || !LogEnd.scan(store.walkFrames(file, _ -> {})).corruptions().isEmpty()) {
            return false;
        }
        try (DeviceFile data = store.device().openForReading(file.id().dataFile())) {
            require(Sha256.of(data, copy.lengthBytes()).equals(copy.sha256()), copy);
        }
        return true;
    }

    /**
     * Compares the frames at equal offsets, and returns the entries that the store must have
     * elsewhere. Stops at the store's first corrupt or lost range.
     */
    private Map<Integer, LogEntryPresenceCheck.Entry> unmatchedEntries(
            SegmentFile file, SegmentCopy copy) throws IOException {
        Map<Integer, LogEntryPresenceCheck.Entry> unmatched = new HashMap<>();
        Map<Integer, PartitionLogTracker<UncommittedEntry>> logs = new HashMap<>();
        LogWalk walk = new LogWalk(List.of(), new LogWalk.Listener() {});
        for (int id : store.partitionIds(copy.bucketId())) {
            walk.trackPartition(logs.computeIfAbsent(id, PartitionLogTracker::new));
        }
        Set<Integer> rewritten = new HashSet<>();
        try (FrameWalk backedUp = target.walkFrames(copy, file.id());
                FrameWalk stored = store.walkFrames(file, _ -> {})) {
            FrameReader expected = backedUp.frame();
            FrameReader found = stored.frame();
            boolean hasFrame = stored.next();
            while (backedUp.nextValid()) {
                while (hasFrame
                        && !isLoss(stored)
                        && stored.fileOffset() <= expected.fileOffset()) {
                    hasFrame = stored.next();
                }
                if (hasFrame && isLoss(stored)) {
                    break;
                }
                walk.replayFrame(expected);
                if (expected.kind() == FrameKind.CHECKPOINT
                        && !(hasFrame && startsAlike(expected, found))) {
                    require(hasFrame && mayHaveMovedStart(file), copy);
                    rewritten.addAll(logs.keySet());
                }
                if (!expected.kind().hasEvents() || (hasFrame && isSame(expected, found))) {
                    continue;
                }
                if (isHealed(expected) || (hasFrame && isRewritten(found))) {
                    rewritten.add(expected.partitionId());
                } else {
                    unmatched.put(
                            expected.partitionId(),
                            new LogEntryPresenceCheck.Entry(
                                    expected.logIndex(),
                                    expected.digest(),
                                    /* mayBeAbsent= */ false));
                }
            }
        }
        logs.keySet().retainAll(rewritten);
        for (PartitionLogTracker<UncommittedEntry> log : logs.values()) {
            // A rewrite drops the uncommitted entries that a leader has replaced.
            Position end = log.committedPosition(/* corrupted= */ false);
            if (end.lastLogIndex() > 0) {
                unmatched.putIfAbsent(
                        end.partitionId(),
                        new LogEntryPresenceCheck.Entry(
                                end.lastLogIndex(), end.digest(), /* mayBeAbsent= */ true));
            }
        }
        return unmatched;
    }

    private static boolean isLoss(FrameWalk frames) {
        return frames.corruptRange() != null || frames.frame().isAcceptedLoss();
    }

    private static boolean isSame(FrameReader expected, FrameReader found) {
        return found.kind().hasEvents() && found.digest() == expected.digest();
    }

    private static boolean isRewritten(FrameReader frame) {
        return frame.kind() == FrameKind.GONE
                || frame.kind() == FrameKind.FILLER
                || isHealed(frame);
    }

    /** Healing writes a durable end of 0. An append records at least the checkpoint's end. */
    private static boolean isHealed(FrameReader frame) {
        return frame.durableEndOffset() == 0;
    }

    /** Only healing lets the previous segment exceed the segment size, to make space for a move. */
    private boolean mayHaveMovedStart(SegmentFile file) throws IOException {
        return store.header(file.id()).previousDataEnd() > store.metadata().segmentSizeBytes();
    }

    private static boolean startsAlike(FrameReader expected, FrameReader found) {
        if (found.kind() != FrameKind.CHECKPOINT) {
            return found.kind() == FrameKind.FILLER;
        }
        // A cluster node removes the partitions that have moved to other nodes.
        Map<Integer, Integer> digests = digestsIn(found);
        digests.keySet().retainAll(digestsIn(expected).keySet());
        return digestsIn(expected).entrySet().containsAll(digests.entrySet());
    }

    private static Map<Integer, Integer> digestsIn(FrameReader checkpoint) {
        Map<Integer, Integer> digests = new HashMap<>();
        checkpoint.checkpoint().stream()
                .filter(end -> !end.corrupted())
                .forEach(end -> digests.put(end.partitionId(), end.digest()));
        return digests;
    }

    private void require(boolean isContinued, SegmentCopy copy) throws IOException {
        if (!isContinued) {
            throw target.divergedError("the store lacks events of " + copy.file());
        }
    }
}
