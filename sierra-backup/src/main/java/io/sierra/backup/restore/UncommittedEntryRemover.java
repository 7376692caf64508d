package io.sierra.backup.restore;

import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.RemovedEntriesFile;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.io.Device;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntToLongFunction;

/**
 * Ends each restored log where the manifest ends it. The last segments of a cluster node's backup
 * can have later, uncommitted entries, which the restored store would commit.
 *
 * @param segments the restore's directory
 */
record UncommittedEntryRemover(Device segments, BackupManifest manifest) {
    private record Entry(int partitionId, String line) {}

    /** Replaces the entries with padding. Returns their lines for {@link RemovedEntriesFile}. */
    List<String> run(long nowNanos) throws IOException {
        List<String> removed = new ArrayList<>();
        for (int bucketId = 0; bucketId < manifest.store().bucketCount(); bucketId++) {
            List<SegmentCopy> copies = manifest.segmentsOf(bucketId);
            if (!copies.isEmpty() && !copies.getLast().file().isEmpty()) {
                removed.addAll(
                        removeFrom(manifest.withDataDirectoryPath(copies.getLast()), nowNanos));
            }
        }
        return removed;
    }

    private List<String> removeFrom(SegmentCopy copy, long nowNanos) throws IOException {
        Map<Long, Entry> entries = entriesAfterEnds(copy);
        if (entries.isEmpty()) {
            return List.of();
        }
        SegmentId id = manifest.segmentIdOf(copy);
        SegmentEraser eraser =
                new SegmentEraser(id, _ -> false, entries::containsKey).withCorruptFramesRetained();
        RestoreDirectory.rewrite(segments, id, copy.lengthBytes(), eraser, nowNanos);
        return entries.values().stream().map(Entry::line).toList();
    }

    /**
     * Includes the entries that a leader has replaced, which would otherwise count again. Leaves a
     * log alone if only entries without events follow its end.
     */
    private Map<Long, Entry> entriesAfterEnds(SegmentCopy copy) throws IOException {
        IntToLongFunction ends = manifest.firstOmittedSequences();
        Map<Long, Entry> byOffset = new HashMap<>();
        Set<Integer> tooLong = new HashSet<>();
        try (FrameWalk frames =
                BackupTarget.forRestoreDirectory(segments)
                        .walkFramesAllowingTruncation(copy, manifest.segmentIdOf(copy))) {
            while (frames.nextValid()) {
                FrameReader entry = frames.frame();
                if (entry.kind().isLogEntry()
                        && entry.firstSequence() >= ends.applyAsLong(entry.partitionId())) {
                    byOffset.put(
                            entry.fileOffset(),
                            new Entry(entry.partitionId(), RemovedEntriesFile.formatLine(entry)));
                    if (entry.endSequence() > entry.firstSequence()) {
                        tooLong.add(entry.partitionId());
                    }
                }
            }
        }
        byOffset.values().removeIf(entry -> !tooLong.contains(entry.partitionId()));
        return byOffset;
    }
}
