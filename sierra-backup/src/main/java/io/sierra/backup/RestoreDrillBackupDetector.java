package io.sierra.backup;

import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.targets.BackupId;
import io.sierra.protocol.event.SubMillisecondTimestamp;
import io.sierra.protocol.id.EventId;
import io.sierra.storage.archive.RestoreDrillArchiveGuard;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.meta.BackupTimestampFiles;
import io.sierra.storage.meta.HistoryIdFile;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.ValidFrameFinder;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * Determines whether the newest backup in a target was made from a trial copy of the store
 * (restored with {@code --drill}) or from the original. Backups from before release 0.8.0 do not
 * record this. The proof is a log entry that the backup and the copy share, and that is newer than
 * the restore: the original cannot have such an entry.
 */
public final class RestoreDrillBackupDetector {
    /** How soon after the end of a backup the tool has recorded the time in the data directory. */
    private static final Duration RECORDING_DELAY = Duration.ofSeconds(2);

    private final BackupTarget target;
    private final List<BackupManifest> backups;
    private final Instant restoredAt;

    /** The start of the newest backup. */
    private final long backupMillis;

    /** An entry of the newest backup, with the fields of its first event. */
    private record Entry(
            SegmentId segment,
            long fileOffset,
            int digest,
            int partitionId,
            long sequence,
            UUID transactionId) {
        static Entry of(FrameReader frame) {
            return new Entry(
                    frame.segment(),
                    frame.fileOffset(),
                    frame.digest(),
                    frame.partitionId(),
                    frame.firstSequence(),
                    new UUID(
                            frame.transactionIdMostSignificantBits(),
                            frame.transactionIdLeastSignificantBits()));
        }
    }

    private interface Copy {
        boolean contains(Entry entry) throws IOException;
    }

    public RestoreDrillBackupDetector(BackupTarget target, Instant restoredAt) throws IOException {
        this.target = target;
        this.backups = target.readContents().readable();
        this.restoredAt = restoredAt;
        this.backupMillis = backups.isEmpty() ? 0 : BackupId.millisOf(backups.getLast().id());
    }

    /**
     * Returns a time after all restored entries; empty unless the directory was restored for a
     * drill.
     */
    public static Optional<Instant> restoreTimeOf(Path directory) throws IOException {
        if (!RestoreDrillArchiveGuard.hasDrillMarker(directory)) {
            return Optional.empty();
        }
        // The local clock may be behind the original's clock.
        Instant point = RestoreDrillArchiveGuard.recoveryPointOf(directory);
        return HistoryIdFile.HISTORY
                .writeTimeIn(directory)
                .map(time -> time.isBefore(point) ? point : time);
    }

    public boolean isNewestBackupFromDirectory(StoreFiles store, BackupTimestampFiles times)
            throws IOException {
        return times.lastLegacyBackupTime().filter(this::isTimeOfNewestBackup).isPresent()
                || sharesNewEntry(entry -> isInFiles(entry, store));
    }

    /** Returns true if the newest backup was made from this server. */
    public boolean isNewestBackupFromServer(EventBackup.Source server, List<Long> ends)
            throws IOException {
        return !isAheadOf(ends) && sharesNewEntry(entry -> isOnServer(entry, server, ends));
    }

    /** Exposes the original's backups even if a wrong clock makes restored entries look new. */
    private boolean isAheadOf(List<Long> ends) {
        return !backups.isEmpty()
                && backups.getLast().partitions().stream()
                        .anyMatch(backedUp -> {
                            int id = backedUp.partitionId();
                            return id >= ends.size()
                                    || (ends.get(id) >= 0
                                            && ends.get(id) <= backedUp.lastSequence());
                        });
    }

    /** An idle copy has no entry of its own, but has recorded the backup to its new target. */
    private boolean isTimeOfNewestBackup(Instant recorded) {
        if (backups.isEmpty() || !startedAfterRestore(backups.getFirst())) {
            return false;
        }
        Instant end = Instant.parse(backups.getLast().finishedAt());
        return !recorded.isBefore(end) && recorded.isBefore(end.plus(RECORDING_DELAY));
    }

    private boolean startedAfterRestore(BackupManifest backup) {
        return BackupId.millisOf(backup.id()) > restoredAt.toEpochMilli();
    }

    private boolean sharesNewEntry(Copy copy) throws IOException {
        if (backupMillis <= restoredAt.toEpochMilli()) {
            return false;
        }
        BackupManifest newest = backups.getLast();
        Map<Integer, Long> newFrom = endsAfterRestore();
        for (int bucketId = 0; bucketId < newest.store().bucketCount(); bucketId++) {
            for (SegmentCopy segment : newest.segmentsOf(bucketId).reversed()) {
                Map<Integer, Entry> entries = new HashMap<>();
                boolean hasOlderEntries = collectNewEntries(segment, newFrom, entries);
                for (Entry entry : entries.values()) {
                    if (copy.contains(entry)) {
                        return true;
                    }
                }
                if (hasOlderEntries) {
                    break;
                }
            }
        }
        return false;
    }

    /**
     * Returns the ends of the partitions in the first complete backup that started after the
     * restore.
     */
    private Map<Integer, Long> endsAfterRestore() throws IOException {
        Map<Integer, Long> ends = new HashMap<>();
        for (BackupManifest backup : backups) {
            if (startedAfterRestore(backup)
                    && backup.corruptions().isEmpty()
                    && !backup.hasLaggingPartitions()
                    && !target.isPartial(backup.id())) {
                for (int id = 0; id < backup.store().partitionCount(); id++) {
                    ends.put(id, 0L);
                }
                backup.partitions()
                        .forEach(end -> ends.put(end.partitionId(), end.lastSequence() + 1));
                break;
            }
        }
        return ends;
    }

    /**
     * Collects each partition's last entry from after the restore.
     *
     * @return true if the segment also has entries from before the restore
     */
    private boolean collectNewEntries(
            SegmentCopy segment, Map<Integer, Long> newFrom, Map<Integer, Entry> entries)
            throws IOException {
        if (segment.file().isEmpty() || target.logLengthOf(segment.file()) < 0) {
            return false;
        }
        boolean hasOlderEntries = false;
        try (FrameWalk frames =
                target.walkFramesAllowingTruncation(
                        segment, backups.getLast().segmentIdOf(segment))) {
            while (frames.nextValid()) {
                FrameReader frame = frames.frame();
                if (!frame.kind().hasEvents() || !frame.nextEvent()) {
                    continue;
                }
                Optional<Instant> written = writeTimeOf(frame);
                if (written.filter(restoredAt::isBefore).isPresent()
                        || frame.firstSequence()
                                >= newFrom.getOrDefault(frame.partitionId(), Long.MAX_VALUE)) {
                    entries.put(frame.partitionId(), Entry.of(frame));
                } else {
                    hasOlderEntries |= written.isPresent();
                }
            }
        }
        return hasOlderEntries;
    }

    /** A timestamp that a client has chosen proves nothing, but a generated id has its own time. */
    private Optional<Instant> writeTimeOf(FrameReader event) {
        long millis = TimeUnit.NANOSECONDS.toMillis(event.timestampNanos());
        if (SubMillisecondTimestamp.isAssigned(event.timestampNanos())) {
            return Optional.of(Instant.ofEpochMilli(millis));
        }
        EventId id =
                new EventId(
                        event.eventIdMostSignificantBits(), event.eventIdLeastSignificantBits());
        long idMillis = id.mostSignificantBits() >>> 16;
        boolean isGenerated =
                id.toUuid().version() == 7 && id.hash() == event.partitionKey().hash();
        boolean isPlausible = idMillis <= backupMillis;
        return isGenerated && isPlausible
                ? Optional.of(Instant.ofEpochMilli(idMillis))
                : Optional.empty();
    }

    /** Frames keep their offsets and digests through backup and compaction. */
    private static boolean isInFiles(Entry entry, StoreFiles store) throws IOException {
        if (!store.device().exists(entry.segment.dataFile())) {
            return false;
        }
        try (ValidFrameFinder search = store.openFrameFinder(entry.segment)) {
            return search.validateAt(entry.fileOffset) == FrameReader.Verdict.VALID
                    && search.frame().kind().hasEvents()
                    && search.frame().digest() == entry.digest;
        }
    }

    /**
     * Compares the random transaction id, because a client may send one event id to both stores.
     */
    private static boolean isOnServer(Entry entry, EventBackup.Source server, List<Long> ends)
            throws IOException {
        if (entry.partitionId >= ends.size() || entry.sequence >= ends.get(entry.partitionId)) {
            return false;
        }
        List<UUID> found = new ArrayList<>();
        try {
            server.read(
                    entry.partitionId,
                    entry.sequence,
                    entry.sequence + 1,
                    event -> found.add(event.transactionId()));
        } catch (UnreadablePartitionException _) {
            // The other partitions decide.
        }
        return found.contains(entry.transactionId);
    }
}
