package io.sierra.backup.restore;

import io.sierra.backup.BackupEventCounter;
import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupPositions;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.BrokenDeltaChainException;
import io.sierra.backup.MisplacedPartitionFinder;
import io.sierra.backup.RecoveryPoints;
import io.sierra.backup.RemovedEntriesFile;
import io.sierra.backup.RestoreProblem;
import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.storage.EventStore;
import io.sierra.storage.StoreOptions;
import io.sierra.storage.age.ClockJumpDetector;
import io.sierra.storage.archive.ArchiveOwnershipTransferMarker;
import io.sierra.storage.archive.RestoreDrillArchiveGuard;
import io.sierra.storage.check.IncompletePartitionMarker;
import io.sierra.storage.check.PendingRewind;
import io.sierra.storage.engine.Archiver;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.BucketsCreatedMarker;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.SkippedErasuresMarkerFile;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.SequenceJump;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Restores one backup into a directory: copies the segments, replays the deltas of a continuous
 * backup, and applies later deletions. Every restore runs this class, and a failed attempt keeps
 * the copied files for the next one. {@code meta.json} appears in the last step, after all other
 * files and all reads of the backup target.
 */
final class RestoreAttempt {
    /** Short, because a restore with many tombstones waits for their compaction. */
    private static final long COMPACTION_DELAY_MILLIS = 2_000;

    private final BackupTarget source;
    private final RecoveryPoints points;
    private final Device device;
    private final BackupListener listener;
    private final PostBackupDeletionPolicy deletions;
    private final RestoreSettings settings;
    private final List<RestoreProblem> problems = new ArrayList<>();

    /** Includes the deltas once they are applied. */
    private BackupManifest manifest;

    private StoreMetadata store;
    private boolean hasRemovedEntries;

    RestoreAttempt(
            BackupTarget source,
            BackupManifest manifest,
            Device device,
            BackupListener listener,
            PostBackupDeletionPolicy deletions,
            RestoreSettings settings) {
        this.source = source;
        this.points = new RecoveryPoints(source);
        this.manifest = manifest;
        this.store = manifest.store();
        this.device = device;
        this.listener = listener;
        this.deletions = deletions;
        this.settings = settings;
    }

    /**
     * Restores the backup. Call at most once.
     *
     * @param requiredId the backup whose events the deltas must reach
     * @param corrupt the unusable segments with the reasons, to which this attempt adds
     * @param salvages true to restore the remains of unusable segments
     * @throws CorruptBackupTargetException if a segment is unusable
     * @throws BrokenDeltaChainException if the deltas end too early
     */
    RestoreResult run(
            long untilMillis, String requiredId, Map<SegmentCopy, String> corrupt, boolean salvages)
            throws IOException {
        RestoreOriginRecorder origin = new RestoreOriginRecorder(source, manifest);
        boolean hasDeltas = BaseBackupCopier.hasDeltas(manifest, untilMillis);
        RestoreResult result;
        try (BaseBackupCopier base =
                        new BaseBackupCopier(
                                source, manifest, untilMillis, device, settings, listener);
                PreArchiveTombstoneApplier early =
                        new PreArchiveTombstoneApplier(
                                source, manifest, device, deletions, hasDeltas, shardRecords())) {
            StandbySegmentSet prepared = base.standbySegments();
            result =
                    base.run(
                            corrupt,
                            salvages,
                            segment -> {
                                prepared.verifyAndDeleteRecord(segment);
                                return early.applyTo(segment);
                            },
                            (segments, cold) -> {
                                var _ = segments.copySegments();
                                if (salvages) {
                                    recordCorruption(corrupt);
                                }
                                if (hasDeltas || salvages) {
                                    applyDeltas(segments, untilMillis, requiredId);
                                } else {
                                    removeMisplacedPartitions(segments.interceptingDevice());
                                    removeUncommittedEntries(segments.interceptingDevice());
                                }
                                return build(segments, prepared, early, cold, origin);
                            });
            prepared.deleteAllRecords();
        }
        new RestoreDirectory(device).finish();
        return result;
    }

    /** The store that receives the tombstones needs most of the heap. */
    private int shardRecords() {
        return Math.ceilDiv(source.maxTombstones(), 4);
    }

    private void recordCorruption(Map<SegmentCopy, String> corrupt) {
        manifest =
                manifest.mapSegments(copy ->
                        corrupt.containsKey(copy)
                                ? new SegmentCopy(
                                        copy.bucketId(),
                                        copy.segmentNumber(),
                                        copy.file(),
                                        copy.lengthBytes(),
                                        /* sha256= */ "",
                                        List.of(corrupt.get(copy)))
                                : copy);
    }

    private void applyDeltas(SegmentRestorePipeline segments, long untilMillis, String requiredId)
            throws IOException {
        Map<SegmentCopy, SegmentCopy> originals = new HashMap<>();
        BackupManifest base =
                manifest.mapSegments(copy -> {
                    SegmentCopy local = manifest.withDataDirectoryPath(copy);
                    originals.put(local, copy);
                    return local;
                });
        // Unchanged segments keep their names, by which the search for later tombstones skips them.
        BackupTarget restored =
                BackupTarget.forRestoreDirectory(
                        segments.interceptingDevice(), segments.contentHints());
        manifest =
                points.applyDeltas(restored, base, untilMillis, requiredId, listener)
                        .mapSegments(copy -> originals.getOrDefault(copy, copy));
        if (base.hasLaggingPartitions() && manifest.id().equals(base.id())) {
            manifest =
                    manifest.withLaggingPartitions(); // even if the list of the partitions is lost
        }
        store = manifest.store();
    }

    /**
     * Records the store as stopped since the backup. Otherwise its time-based retention policies,
     * which may be outdated, would delete the restored events at the first startup.
     */
    private void recordTimeOfBackup() throws IOException {
        List<Integer> segments = new ArrayList<>(Collections.nCopies(store.bucketCount(), 0));
        for (SegmentCopy copy : manifest.segments()) {
            segments.set(copy.bucketId(), copy.segmentNumber() + 1);
        }
        ClockJumpDetector.recordCheckTime(device, Instant.parse(manifest.finishedAt()), segments);
    }

    private void removeMisplacedPartitions(Device segments) throws IOException {
        long nowNanos = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
        BackupManifest local = manifest.mapSegments(manifest::withDataDirectoryPath);
        for (int bucketId = 0; bucketId < store.bucketCount(); bucketId++) {
            Set<Integer> misplaced =
                    MisplacedPartitionFinder.find(
                            BackupTarget.forRestoreDirectory(device), local, bucketId);
            if (!misplaced.isEmpty()) {
                for (SegmentCopy copy : manifest.segmentsOf(bucketId)) {
                    SegmentId id = manifest.segmentIdOf(copy);
                    SegmentEraser eraser = new SegmentEraser(id, _ -> false, _ -> false);
                    RestoreDirectory.rewrite(
                            segments,
                            id,
                            copy.lengthBytes(),
                            eraser.withPartitionsRemoved(misplaced),
                            nowNanos);
                }
            }
        }
    }

    private void removeUncommittedEntries(Device segments) throws IOException {
        if (store.features().contains(FormatFeatures.REPLICAS)) {
            long nowNanos = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
            List<String> removed = new UncommittedEntryRemover(segments, manifest).run(nowNanos);
            hasRemovedEntries = !removed.isEmpty();
            if (hasRemovedEntries) {
                RemovedEntriesFile.write(device, removed);
            }
        }
    }

    /** Applies the later deletions, and writes all remaining files. */
    private RestoreResult build(
            SegmentRestorePipeline segments,
            StandbySegmentSet prepared,
            PreArchiveTombstoneApplier early,
            ColdStorageMover cold,
            RestoreOriginRecorder origin)
            throws IOException {
        long events =
                new BackupEventCounter(BackupTarget.forRestoreDirectory(device))
                        .count(manifest.mapSegments(manifest::withDataDirectoryPath));
        Map<Integer, String> offlineReasons;
        RevokedUsers users;
        try (TombstoneSpool spool = new TombstoneSpool(device, shardRecords())) {
            LaterUserChanges userChanges = scanLaterBackups(spool, segments);
            boolean hasErased = applyLaterErasures(spool, segments);
            cold.onAllErasuresApplied();
            offlineReasons = segments.finish(manifest);
            segments.recordChecksums(early.erasedSegments());
            if (!settings.keepsSequences()) {
                appendJumps(); // first, or a tombstone would reuse a sequence
            }
            if (hasErased || early.hasErasedEvents()) {
                store =
                        store.withAddedFeature(
                                FormatFeatures.ERASURES); // the backup may predate all erasures
            }
            if (settings.isCompressionEnabled() || prepared.hasCompressedSegments()) {
                store = store.withAddedFeature(FormatFeatures.COMPRESSED);
            }
            if (store.features().contains(FormatFeatures.EXPIRED)) {
                recordTimeOfBackup();
            }
            users = appendLaterChanges(spool, userChanges, prepared, cold);
            segments.completeArchiving(); // of the store that has received the tombstones
        }
        manifest.corruptions()
                .forEach(reason -> problems.add(new RestoreProblem.CorruptSegment(reason)));
        offlineReasons.forEach(
                (id, reason) -> problems.add(new RestoreProblem.OfflinePartition(id, reason)));
        recordEarlyEnds();
        new BucketsCreatedMarker(device).create();
        HeldDeadlines held =
                segments.hasDeadlineRecords()
                        ? origin.heldDeadlines(manifest, settings.isDrill())
                        : HeldDeadlines.NONE;
        origin.write(
                device,
                manifest,
                /* isComplete= */ problems.isEmpty() && deletions != PostBackupDeletionPolicy.NONE,
                held);
        if (settings.isDrill()) {
            RestoreDrillArchiveGuard.markAsDrill(device, Instant.parse(manifest.finishedAt()));
        }
        if (deletions == PostBackupDeletionPolicy.NONE) {
            SkippedErasuresMarkerFile.create(device);
        }
        Optional<String> coldDirectory = segments.coldDirectory();
        if (coldDirectory.isPresent()) {
            ArchiveOwnershipTransferMarker.create(
                    device, device.openExternalDirectory(coldDirectory.get()));
        }
        return new RestoreResult(
                manifest,
                events,
                offlineReasons,
                problems,
                source.isPartial(manifest.id()),
                segments.hasDeadlineRecords(),
                held,
                users,
                prepared.isStandby(),
                coldDirectory);
    }

    private void appendJumps() throws IOException {
        Duration age = Duration.between(Instant.parse(manifest.finishedAt()), Instant.now());
        Set<Integer> all =
                IntStream.range(0, store.partitionCount()).boxed().collect(Collectors.toSet());
        new PendingJumps(SequenceJump.lengthFor(age), all)
                .appendAfterRestore(
                        device,
                        store.partitioning(),
                        RestoreDirectory.openSegmentsOf(manifest).stream()
                                .map(manifest::segmentIdOf)
                                .toList());
    }

    /** Collects the later tombstones in the spool, and returns the later changes to users. */
    private LaterUserChanges scanLaterBackups(TombstoneSpool spool, SegmentRestorePipeline pipeline)
            throws IOException {
        PostBackupTombstoneScanner later =
                new PostBackupTombstoneScanner(
                        source,
                        pipeline.interceptingDevice(),
                        manifest,
                        listener,
                        deletions,
                        spool,
                        problems::add);
        later.scanAll();
        return deletions == PostBackupDeletionPolicy.NONE
                ? new LaterUserChanges()
                : later.userChanges();
    }

    /** Returns true if any segment had erased contents. */
    private boolean applyLaterErasures(TombstoneSpool spool, SegmentRestorePipeline pipeline)
            throws IOException {
        return deletions != PostBackupDeletionPolicy.NONE
                && new SpooledErasureApplier(spool, manifest, pipeline.contentHints(), listener)
                        .applyTo(manifest.segments(), pipeline.interceptingDevice());
    }

    /** Appends the tombstones and disables the changed users. Opens the store only if necessary. */
    private RevokedUsers appendLaterChanges(
            TombstoneSpool spool,
            LaterUserChanges userChanges,
            StandbySegmentSet prepared,
            ColdStorageMover cold)
            throws IOException {
        Device unfinished = new IncompleteRestoreDevice(device);
        store.write(unfinished);
        TombstoneReplayer replayer = new TombstoneReplayer(spool, deletions, manifest, listener);
        boolean hasTombstones = replayer.prepare();
        if (!hasTombstones && userChanges.isEmpty()) {
            return RevokedUsers.NONE;
        }
        prepared.deleteAllRecords();
        StoreOptions options =
                StoreOptions.defaults()
                        .withPartitioning(store.partitionCount(), store.bucketCount())
                        .withSegmentSizeBytes(store.segmentSizeBytes())
                        .withEraseDelayMillis(COMPACTION_DELAY_MILLIS);
        try (EventStore restored = EventStore.open(unfinished, options);
                Archiver archiver = cold.archiverOf(restored.engine(), unfinished)) {
            if (ColdStorageMover.isUsedBy(restored.engine())) {
                archiver.start(); // or compaction would bring cold segments back to the local disk
            }
            if (hasTombstones) {
                replayer.applyTo(restored);
            }
            return userChanges.applyTo(restored, listener);
        }
    }

    /** Makes the server rewind the checkpoints that may be ahead of the restored events. */
    private void recordEarlyEnds() throws IOException {
        BackupPositions heads = new BackupPositions(manifest);
        Map<Integer, Long> ends = new TreeMap<>();
        Optional<String> unknownLag = points.describeUnknownLag(manifest);
        if (unknownLag.isPresent()) {
            problems.add(
                    new RestoreProblem.UnknownEarlyEnds(
                            unknownLag.get(), /* isInLaterBackup= */ false));
            manifest.partitions()
                    .forEach(each ->
                            ends.put(each.partitionId(), heads.endSequenceOf(each.partitionId())));
        }
        for (int id : points.laggingPartitionsIn(manifest)) {
            IncompletePartitionMarker.create(device, id);
            problems.add(new RestoreProblem.EarlyEnd(id, heads.endSequenceOf(id)));
            ends.put(id, heads.endSequenceOf(id));
        }
        // A checkpoint in one partition may be ahead of the events in another.
        if (hasRemovedEntries || source.isPartial(manifest.id()) || !manifest.isOfOneInstant()) {
            for (int id = 0; id < store.partitionCount(); id++) {
                ends.put(id, heads.endSequenceOf(id));
            }
        }
        if (!ends.isEmpty()) {
            var _ = PendingRewind.create(device, ends);
            points.suggestMoreCompleteRestore(manifest)
                    .map(RestoreProblem.LongerEarlierPoint::new)
                    .ifPresent(problems::add);
        }
        if (deletions != PostBackupDeletionPolicy.NONE) {
            points.newestLaggingPartitions()
                    .forEach(id -> problems.add(new RestoreProblem.LaggingErasures(id)));
        }
    }
}
