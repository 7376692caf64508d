package io.sierra.backup.restore;

import io.sierra.backup.BackupEventCounter;
import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.RecoveryPoints;
import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.storage.io.Device;
import io.sierra.storage.resources.BulkWritePolicy;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Keeps a data directory nearly restored, for a fast disaster recovery. This <i>standby</i> mirrors
 * the segments of the newest full backup, and applies neither the incremental changes (deltas) nor
 * the erasures that followed it. Its <i>promotion</i> is an ordinary restore into the same
 * directory, which finds most segments {@linkplain StandbySegmentSet already downloaded and
 * indexed}.
 *
 * <p>Because a standby only verifies the deltas, it needs no special handling when they are merged
 * or pruned, or when another store takes over the backup target.
 *
 * @param device a directory from {@link RestoreDirectory#open}
 */
public record StandbyDataDirectory(
        BackupTarget source, Device device, RestoreSettings settings, BackupListener listener) {
    /**
     * The state after a successful run.
     *
     * @param recoveryPoint the time that a promotion would reach
     * @param deltaBytes the size of the deltas that a promotion would apply
     * @param coldDirectory the standby's own directory in cold storage, if any segment is there
     */
    public record Status(
            BackupManifest base,
            long events,
            Instant recoveryPoint,
            long deltaBytes,
            int downloadedSegments,
            Optional<String> coldDirectory) {}

    /**
     * Brings the directory up to date with the newest base. An older base is no substitute, because
     * it may hold erased content. After a failure, the next run continues the work.
     *
     * @throws IOException also after a complete update, if the promotion would fail
     */
    public Status prepare(Instant now) throws IOException {
        RecoveryPoints points = new RecoveryPoints(source);
        BackupManifest base = points.baseBackupFor(Optional.empty());
        Instant recoveryPoint = points.newestTime().orElse(Instant.parse(base.finishedAt()));
        PromotionForecast forecast = new PromotionForecast(source, base, device);
        Status status;
        try (BaseBackupCopier copy =
                new BaseBackupCopier(source, base, Long.MAX_VALUE, device, settings, listener)) {
            forecast.checkTarget();
            status = update(copy, base, forecast, recoveryPoint, now);
        }
        forecast.recordVerifiedDeltas();
        forecast.requireSuccess();
        return status;
    }

    private Status update(
            BaseBackupCopier copy,
            BackupManifest base,
            PromotionForecast forecast,
            Instant recoveryPoint,
            Instant now)
            throws IOException {
        copy.scrub(now.toEpochMilli());
        if (settings.isCompressionEnabled() && hasSpaceToCompress(base)) {
            copy.standbySegments().requireCompression();
        }
        return copy.run(
                new HashMap<>(),
                /* salvages= */ false,
                /* erasures= */ _ -> true,
                (segments, cold) -> {
                    int downloaded = copyAndRecord(segments, base, now);
                    segments.finishPreparation(copy.deltaBytes());
                    requireNoLoss(base, segments.losses());
                    forecast.checkSpace(copy.deltaBytes(), cold.usableBytes());
                    return new Status(
                            base,
                            new BackupEventCounter(source).count(base),
                            recoveryPoint,
                            copy.deltaBytes(),
                            downloaded,
                            segments.coldDirectory());
                });
    }

    /** Without this space, each run would download the uncompressed segments again. */
    private boolean hasSpaceToCompress(BackupManifest base) throws IOException {
        long segmentBytes = base.store().segmentSizeBytes();
        return BulkWritePolicy.of(device, segmentBytes)
                        .decide(device.usableBytes(), segmentBytes, /* canFreeSpace= */ false)
                != BulkWritePolicy.Decision.FULL;
    }

    private int copyAndRecord(SegmentRestorePipeline segments, BackupManifest base, Instant now)
            throws IOException {
        StandbySegmentRecordStore records = new StandbySegmentRecordStore(device);
        records.createDirectories(base.store().bucketCount());
        Map<SegmentId, String> checksums =
                base.segments().stream()
                        .collect(Collectors.toMap(base::segmentIdOf, SegmentCopy::sha256));
        segments.afterIndexing(
                (segment, bucket) -> records.write(segment, bucket, checksums, now.toEpochMilli()));
        return segments.copySegments();
    }

    private static void requireNoLoss(BackupManifest base, List<String> losses)
            throws CorruptBackupTargetException {
        List<String> problems = new ArrayList<>(base.corruptions());
        problems.addAll(losses);
        if (!problems.isEmpty()) {
            throw new CorruptBackupTargetException(
                    "backup %s was made from a corrupt store: repair the store, and back it up again:\n  %s"
                            .formatted(base.id(), String.join("\n  ", problems)));
        }
    }
}
