package io.sierra.backup.restore;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.DeltaListing;
import io.sierra.backup.RecoveryPoints;
import io.sierra.backup.targets.BackupId;
import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.storage.io.ChecksummedFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.BackupDirectoryLayout;
import io.sierra.storage.resources.BulkWritePolicy;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the reasons why the promotion of a {@link StandbyDataDirectory} would fail, or would lack
 * events. None of them stops the update of the standby, which also removes erased content.
 */
final class PromotionForecast {
    /** Like the preparation records, this file is deleted by every restore. */
    private static final String VERIFIED_DELTAS =
            BackupDirectoryLayout.standbyRecordsDirectory(0) + "/deltas.json";

    private static final ObjectMapper JSON = new ObjectMapper();

    private final RecoveryPoints points;
    private final BackupManifest base;
    private final Device device;
    private final List<String> problems = new ArrayList<>();
    private @Nullable DeltaListing verified;

    PromotionForecast(BackupTarget source, BackupManifest base, Device device) {
        this.points = new RecoveryPoints(source);
        this.base = base;
        this.device = device;
    }

    /** Call before the downloads, during which another base can replace this one. */
    void checkTarget() throws IOException {
        Set<Integer> lagging = new TreeSet<>(points.newestLaggingPartitions());
        if (BackupId.isBase(base.id())) {
            checkDeltas();
        } else {
            lagging.addAll(points.laggingPartitionsIn(base));
            points.describeUnknownLag(base).ifPresent(problems::add);
        }
        if (!lagging.isEmpty()) {
            problems.add(
                    "the newest recovery point is INCOMPLETE, because the backup could not read all events of the partitions %s: bring these partitions online, and let the backup run"
                            .formatted(lagging));
        }
    }

    private void checkDeltas() throws IOException {
        try {
            verified = points.verifyDeltasAfter(base, readVerifiedDeltas());
        } catch (CorruptBackupTargetException e) {
            problems.add(
                    e.getMessage()
                            + ": restart the continuous backup, which then writes a new base");
        }
    }

    private Optional<DeltaListing> readVerifiedDeltas() {
        try {
            byte[] json = ChecksummedFile.read(device, VERIFIED_DELTAS);
            return Optional.ofNullable(JSON.readValue(json, DeltaListing.class));
        } catch (IOException _) {
            return Optional.empty(); // all deltas are read again
        }
    }

    /** Call after the downloads, so that the next run reads only the later deltas. */
    void recordVerifiedDeltas() throws IOException {
        if (verified != null) {
            ChecksummedFile.write(device, VERIFIED_DELTAS, JSON.writeValueAsBytes(verified));
        }
    }

    /**
     * Checks that the promotion fits, and leaves the space that the server needs for appends.
     *
     * @param coldBytes the free space in cold storage, or 0
     */
    void checkSpace(long deltaBytes, long coldBytes) throws IOException {
        long segmentBytes = base.store().segmentSizeBytes();
        // With cold storage, the server frees the space for its appends itself.
        long appendBytes = coldBytes < segmentBytes ? segmentBytes : 0;
        long neededBytes = BulkWritePolicy.of(device, appendBytes).minFreeBytes();
        if (BackupId.isBase(base.id())) {
            long newBytes = 2 * deltaBytes; // with their frames and indexes
            // All but the open segments can move to cold storage during the promotion.
            long openBytes = Math.min(newBytes, base.store().bucketCount() * segmentBytes);
            neededBytes += Math.max(openBytes, newBytes - coldBytes) + bytesToRewrite();
        }
        long usableBytes = device.usableBytes();
        if (usableBytes < neededBytes) {
            problems.add(
                    "not enough disk space in %s: the promotion needs about %,d bytes, but only %,d are free: use a larger volume"
                            .formatted(device.describe(""), neededBytes, usableBytes));
        }
    }

    /** The deltas extend a copy of each open segment, and an erasure copies any one segment. */
    private long bytesToRewrite() throws IOException {
        long openBytes =
                RestoreDirectory.openSegmentsOf(base).stream()
                        .mapToLong(SegmentCopy::lengthBytes)
                        .sum();
        long largestBytes =
                base.segments().stream().mapToLong(SegmentCopy::lengthBytes).max().orElse(0);
        return points.mayHaveTombstonesAfter(base) ? Math.max(openBytes, largestBytes) : openBytes;
    }

    void requireSuccess() throws IOException {
        if (!problems.isEmpty()) {
            throw new IOException(
                    "the standby has backup %s, but its promotion would fail:\n  %s"
                            .formatted(base.id(), String.join("\n  ", problems)));
        }
    }
}
