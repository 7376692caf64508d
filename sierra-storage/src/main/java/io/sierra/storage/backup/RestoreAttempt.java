package io.sierra.storage.backup;

import io.sierra.protocol.internal.Internal;
import io.sierra.storage.Features;
import io.sierra.storage.MetaFile;
import io.sierra.storage.age.ClockWatch;
import io.sierra.storage.archive.internal.RestoreDrillGuard;
import io.sierra.storage.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.backup.internal.AsItWasMark;
import io.sierra.storage.backup.internal.IdFile;
import io.sierra.storage.backup.internal.LaterDeletions;
import io.sierra.storage.backup.internal.RestoreProblem;
import io.sierra.storage.backup.internal.restore.BaseCopy;
import io.sierra.storage.backup.internal.restore.ColdStorageMover;
import io.sierra.storage.backup.internal.restore.LaterTombstoneScanner;
import io.sierra.storage.backup.internal.restore.PreArchiveEraser;
import io.sierra.storage.backup.internal.restore.PreparedSegments;
import io.sierra.storage.backup.internal.restore.RestoreDirectory;
import io.sierra.storage.backup.internal.restore.RestoreSettings;
import io.sierra.storage.backup.internal.restore.SegmentPipeline;
import io.sierra.storage.backup.internal.restore.SpooledErasures;
import io.sierra.storage.backup.internal.restore.TombstoneReplayer;
import io.sierra.storage.backup.internal.restore.TombstoneSpool;
import io.sierra.storage.backup.internal.restore.UnfinishedStoreDevice;
import io.sierra.storage.backup.internal.targets.DamagedTargetException;
import io.sierra.storage.bucket.internal.CreatedBuckets;
import io.sierra.storage.bucket.internal.UnstartedOwnerMark;
import io.sierra.storage.check.IncompletePartitionMarker;
import io.sierra.storage.check.PendingRewind;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.io.Device;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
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

/**
 * One attempt to restore a backup, which keeps the copied files after a failure. Every entry point
 * of a restore runs this class. {@code meta.json} appears in the last step, after all other files
 * and all reads of the target.
 */
@Internal
public final class RestoreAttempt {
    private final BackupTarget source;
    private final RecoveryPoints points;
    private final Device device;
    private final BackupListener listener;
    private final LaterDeletions deletions;
    private final RestoreSettings settings;
    private final List<RestoreProblem> problems = new ArrayList<>();

    /** Includes the deltas once they are applied. */
    private BackupManifest manifest;

    private MetaFile store;

    public RestoreAttempt(
            BackupTarget source,
            BackupManifest manifest,
            Device device,
            BackupListener listener,
            LaterDeletions deletions,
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
     * @throws DamagedTargetException if a segment is unusable
     * @throws BrokenChainException if the deltas end too early
     */
    public Restore.Result run(
            long untilMillis, String requiredId, Map<SegmentCopy, String> corrupt, boolean salvages)
            throws IOException {
        boolean hasDeltas = BaseCopy.hasDeltas(manifest, untilMillis);
        Restore.Result result;
        try (BaseCopy base =
                        new BaseCopy(source, manifest, untilMillis, device, settings, listener);
                PreArchiveEraser early =
                        new PreArchiveEraser(
                                source, manifest, device, deletions, hasDeltas, shardRecords())) {
            PreparedSegments prepared = base.prepared();
            result =
                    base.run(
                            corrupt,
                            salvages,
                            segment -> {
                                prepared.verifyAndForget(segment);
                                return early.applyTo(segment);
                            },
                            (segments, cold) -> {
                                var _ = segments.copy();
                                if (salvages) {
                                    recordCorruption(corrupt);
                                }
                                if (hasDeltas || salvages) {
                                    applyDeltas(segments, untilMillis, requiredId);
                                } else {
                                    removeMisplacedPartitions(segments.rewritingDevice());
                                }
                                return build(segments, prepared, early, cold);
                            });
            prepared.forgetAll();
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

    private void applyDeltas(SegmentPipeline segments, long untilMillis, String requiredId)
            throws IOException {
        Map<SegmentCopy, SegmentCopy> originals = new HashMap<>();
        BackupManifest base =
                manifest.mapSegments(copy -> {
                    SegmentCopy local = manifest.inStore(copy);
                    originals.put(local, copy);
                    return local;
                });
        // Unchanged segments keep their names, by which the search for later tombstones skips them.
        manifest =
                points.extend(
                                BackupTarget.ofRestore(
                                        segments.rewritingDevice(), segments.preview()),
                                base,
                                untilMillis,
                                requiredId,
                                listener)
                        .mapSegments(copy -> originals.getOrDefault(copy, copy));
        if (base.lags() && manifest.id().equals(base.id())) {
            manifest = manifest.asLagging(); // even if the list of the partitions is lost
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
        ClockWatch.noteLook(device, Instant.parse(manifest.finishedAt()), segments);
    }

    private void removeMisplacedPartitions(Device segments) throws IOException {
        long nowNanos = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
        BackupManifest local = manifest.mapSegments(manifest::inStore);
        for (int bucketId = 0; bucketId < store.bucketCount(); bucketId++) {
            Set<Integer> misplaced =
                    MisplacedPartitions.in(BackupTarget.ofRestore(device), local, bucketId);
            if (!misplaced.isEmpty()) {
                for (SegmentCopy copy : manifest.segmentsOf(bucketId)) {
                    SegmentId id = manifest.idOf(copy);
                    SegmentEraser eraser = new SegmentEraser(id, _ -> false, _ -> false);
                    RestoreDirectory.rewrite(
                            segments, id, copy.lengthBytes(), eraser.removing(misplaced), nowNanos);
                }
            }
        }
    }

    /** Applies the later deletions, and writes all remaining files. */
    private Restore.Result build(
            SegmentPipeline segments,
            PreparedSegments prepared,
            PreArchiveEraser early,
            ColdStorageMover cold)
            throws IOException {
        Map<Integer, String> offlineReasons;
        try (TombstoneSpool spool = new TombstoneSpool(device, shardRecords())) {
            boolean hasErased = applyLaterErasures(spool, segments);
            cold.onAllErasuresApplied();
            offlineReasons = segments.finish(manifest);
            if (hasErased || early.hasErased()) {
                store = store.withAlso(Features.ERASURES); // the backup may predate all erasures
            }
            if (settings.compresses() || prepared.hasCompressed()) {
                store = store.withAlso(Features.COMPRESSED);
            }
            if (store.features().contains(Features.EXPIRED)) {
                recordTimeOfBackup();
            }
            writeTombstones(spool, prepared, cold);
            segments.completeMoves(); // of the store that has received the tombstones
        }
        manifest.damages()
                .forEach(reason -> problems.add(new RestoreProblem.CorruptSegment(reason)));
        offlineReasons.forEach(
                (id, reason) -> problems.add(new RestoreProblem.OfflinePartition(id, reason)));
        recordEarlyEnds();
        new CreatedBuckets(device).record();
        IdFile.HISTORY.create(device);
        if (settings.isDrill()) {
            RestoreDrillGuard.mark(device, Instant.parse(manifest.finishedAt()));
        }
        if (deletions == LaterDeletions.NONE) {
            AsItWasMark.create(device);
        }
        Optional<String> coldDirectory = segments.coldDirectory();
        if (coldDirectory.isPresent()) {
            UnstartedOwnerMark.create(device, device.outside(coldDirectory.get()));
        }
        return new Restore.Result(
                manifest,
                offlineReasons,
                problems,
                source.isPartial(manifest),
                segments.hasDeadlineRecords(),
                prepared.isStandby(),
                coldDirectory);
    }

    /** Returns true if any segment had erased contents. */
    private boolean applyLaterErasures(TombstoneSpool spool, SegmentPipeline pipeline)
            throws IOException {
        Device segments = pipeline.rewritingDevice();
        LaterTombstoneScanner later =
                new LaterTombstoneScanner(
                        source, segments, manifest, listener, deletions, spool, problems::add);
        later.scanAll();
        return deletions != LaterDeletions.NONE
                && new SpooledErasures(spool, manifest, pipeline.preview(), listener)
                        .applyTo(manifest.segments(), segments);
    }

    private void writeTombstones(
            TombstoneSpool spool, PreparedSegments prepared, ColdStorageMover cold)
            throws IOException {
        Device unfinished = new UnfinishedStoreDevice(device);
        store.write(unfinished);
        TombstoneReplayer replayer = new TombstoneReplayer(spool, deletions, manifest, listener);
        if (!replayer.prepare()) {
            return;
        }
        prepared.forgetAll();
        int written = replayer.applyTo(unfinished, store, cold);
        if (written > 0) {
            listener.expired(written);
        }
    }

    /** Makes the server rewind the consumers of the partitions that end early. */
    private void recordEarlyEnds() throws IOException {
        PartitionHeads heads = new PartitionHeads(manifest);
        Map<Integer, Long> ends = new TreeMap<>();
        Optional<String> unknownLag = points.unknownLagIn(manifest);
        if (unknownLag.isPresent()) {
            problems.add(
                    new RestoreProblem.UnknownEarlyEnds(
                            unknownLag.get(), /* isInLaterBackup= */ false));
            manifest.partitions()
                    .forEach(each -> ends.put(each.partitionId(), heads.endOf(each.partitionId())));
        }
        for (int id : points.laggingIn(manifest)) {
            IncompletePartitionMarker.create(device, id);
            problems.add(new RestoreProblem.EarlyEnd(id, heads.endOf(id)));
            ends.put(id, heads.endOf(id));
        }
        if (!ends.isEmpty()) {
            var _ = PendingRewind.create(device, ends);
            points.optionForMoreThan(manifest)
                    .map(RestoreProblem.LongerEarlierPoint::new)
                    .ifPresent(problems::add);
        }
        if (deletions != LaterDeletions.NONE) {
            points.laggingInNewest()
                    .forEach(id -> problems.add(new RestoreProblem.LaggingErasures(id)));
        }
    }
}
