package io.sierra.storage.backup.internal.restore;

import io.sierra.storage.backup.BackupListener;
import io.sierra.storage.backup.BackupManifest;
import io.sierra.storage.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.backup.BackupTarget;
import io.sierra.storage.backup.RecoveryPoints;
import io.sierra.storage.backup.internal.targets.DamagedTargetException;
import io.sierra.storage.internal.BulkWriteRule;
import io.sierra.storage.io.Device;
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
 * A restore that is prepared in advance. A standby mirrors the segments of the newest base, and
 * applies neither deltas nor later erasures. Its <i>promotion</i> is an ordinary restore into the
 * same directory, which finds most segments {@linkplain PreparedSegments prepared}.
 *
 * <p>A standby has no position in the deltas, so folds, pruning and takeovers need no rules of
 * their own.
 *
 * @param device a directory from {@link RestoreDirectory#open}
 */
public record Standby(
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
            Instant recoveryPoint,
            long deltaBytes,
            int downloadedSegments,
            Optional<String> coldDirectory) {}

    /**
     * Brings the directory up to date with the newest base. An older base is no substitute, because
     * it may hold erased content. After a failure, the next run continues the work.
     */
    public Status prepare(Instant now) throws IOException {
        RecoveryPoints points = new RecoveryPoints(source);
        BackupManifest base = points.startOf(Optional.empty());
        Instant recoveryPoint = points.newest().orElse(Instant.parse(base.finishedAt()));
        try (BaseCopy copy =
                new BaseCopy(source, base, Long.MAX_VALUE, device, settings, listener)) {
            copy.scrub(now.toEpochMilli());
            if (settings.compresses() && hasSpaceToCompress(base)) {
                copy.prepared().requireCompression();
            }
            return copy.run(
                    new HashMap<>(),
                    /* salvages= */ false,
                    /* erasures= */ _ -> true,
                    (segments, _) -> {
                        int downloaded = copyAndRecord(segments, base, now);
                        segments.finishPreparation(copy.deltaBytes());
                        requireNoLoss(base, segments.losses());
                        return new Status(
                                base,
                                recoveryPoint,
                                copy.deltaBytes(),
                                downloaded,
                                segments.coldDirectory());
                    });
        }
    }

    /** Without this space, each run would download the uncompressed segments again. */
    private boolean hasSpaceToCompress(BackupManifest base) throws IOException {
        long segmentBytes = base.store().segmentSizeBytes();
        return BulkWriteRule.of(device, segmentBytes)
                        .decide(device.usableBytes(), segmentBytes, /* canFreeSpace= */ false)
                != BulkWriteRule.Decision.FULL;
    }

    private int copyAndRecord(SegmentPipeline segments, BackupManifest base, Instant now)
            throws IOException {
        PreparationRecords records = new PreparationRecords(device);
        records.createDirectories(base.store().bucketCount());
        Map<SegmentId, String> checksums =
                base.segments().stream().collect(Collectors.toMap(base::idOf, SegmentCopy::sha256));
        segments.afterIndexing(
                (segment, bucket) -> records.write(segment, bucket, checksums, now.toEpochMilli()));
        return segments.copy();
    }

    private static void requireNoLoss(BackupManifest base, List<String> losses)
            throws DamagedTargetException {
        List<String> problems = new ArrayList<>(base.damages());
        problems.addAll(losses);
        if (!problems.isEmpty()) {
            throw new DamagedTargetException(
                    "backup %s was made from a corrupt store: repair the store, and back it up again:\n  %s"
                            .formatted(base.id(), String.join("\n  ", problems)));
        }
    }
}
