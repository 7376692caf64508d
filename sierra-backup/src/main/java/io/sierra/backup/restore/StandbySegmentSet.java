package io.sierra.backup.restore;

import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.archive.ColdFileListing;
import io.sierra.storage.bucket.StandbySegmentRecord;
import io.sierra.storage.compaction.SegmentCompressor;
import io.sierra.storage.index.OfflineIndexFileManager;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.BackupDirectoryLayout;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The segments of a backup that are <i>prepared</i>: a {@link StandbyDataDirectory} has already
 * downloaded, verified and indexed them, so a restore skips these steps. Empty if the directory is
 * not a standby. Not thread-safe.
 */
public final class StandbySegmentSet {
    private final Device device;
    private final StandbySegmentRecordStore records;
    private final boolean isStandby;
    private final Map<SegmentId, StandbySegmentRecord> prepared = new HashMap<>();

    /** The segments that need new indexes or compression, but whose data may be reusable. */
    private final Map<SegmentId, StandbySegmentRecord> outdated = new HashMap<>();

    /** The segments that the scrub has rejected. The page cache may still hold intact copies. */
    private final Set<SegmentId> corrupt = new HashSet<>();

    /** The prepared segments whose data this process has verified. */
    private final Set<SegmentId> verified = new HashSet<>();

    private boolean hasCompressed;
    private boolean hasDeadlineRecords;

    /** Compares the records and the lengths of their files with a backup. Reads no segment. */
    StandbySegmentSet(Device device, BackupManifest backup, RestoreSettings settings)
            throws IOException {
        this.device = device;
        this.records = new StandbySegmentRecordStore(device);
        this.isStandby = BackupDirectoryLayout.isStandby(device);
        ColdFileListing cold = new ColdFileListing(device);
        for (int id = 0; isStandby && id < backup.store().bucketCount(); id++) {
            List<SegmentCopy> copies = backup.segmentsOf(id);
            for (int i = 0; i + 1 < copies.size(); i++) {
                SegmentId segment = backup.segmentIdOf(copies.get(i));
                Optional<StandbySegmentRecord> found = records.read(segment);
                if (found.isPresent()
                        && found.get().sha256().equals(copies.get(i).sha256())
                        && isReachable(segment, settings, cold)) {
                    add(segment, found.get(), copies.get(i + 1));
                }
            }
        }
    }

    private boolean isReachable(SegmentId segment, RestoreSettings settings, ColdFileListing cold)
            throws IOException {
        Optional<String> link = device.linkTarget(segment.dataFile());
        return link.isEmpty() || (settings.archivesTo(link.get()) && cold.contains(link.get()));
    }

    private void add(SegmentId segment, StandbySegmentRecord found, SegmentCopy next)
            throws IOException {
        boolean isCurrent =
                found.nextSha256().equals(next.sha256())
                        && found.indexVersion() == OfflineIndexFileManager.formatVersion()
                        && found.matchesDirectory(device, segment.directory());
        (isCurrent ? prepared : outdated).put(segment, found);
        hasCompressed |= found.isCompressed();
        hasDeadlineRecords |= found.hasDeadlineRecords();
    }

    /** Returns true if the directory was a standby when the restore began. */
    public boolean isStandby() {
        return isStandby;
    }

    /** Returns true if the restore may keep a compressed segment, whatever its settings. */
    public boolean hasCompressedSegments() {
        return hasCompressed;
    }

    boolean hasDeadlineRecords() {
        return hasDeadlineRecords;
    }

    Set<SegmentId> segments() {
        return prepared.keySet();
    }

    boolean contains(SegmentId segment) {
        return prepared.containsKey(segment);
    }

    Optional<StandbySegmentRecord> recordOf(SegmentId segment) {
        return Optional.ofNullable(prepared.get(segment));
    }

    boolean isCorrupt(SegmentId segment) {
        return corrupt.contains(segment);
    }

    /**
     * Returns true if an outdated record proves that a file has the backup's data. A packed segment
     * that was compressed has no other proof. Any thread, while the caller waits.
     */
    boolean hasReusableData(SegmentId segment) throws IOException {
        StandbySegmentRecord found = outdated.get(segment);
        return found != null && found.dataFileChecksum().matches(device, segment.dataFile());
    }

    /** Verifies a prepared segment's data, unless this process already has. True means corrupt. */
    boolean failsFirstVerification(SegmentId segment) throws IOException {
        StandbySegmentRecord found = prepared.get(segment);
        return found != null
                && verified.add(segment)
                && !found.dataFileChecksum().matches(device, segment.dataFile());
    }

    boolean isVerified(SegmentId segment) {
        return verified.contains(segment);
    }

    void markVerified(SegmentId segment) {
        verified.add(segment);
    }

    /** Rejects a segment whose record the caller has deleted. */
    void markCorrupt(SegmentId segment) {
        prepared.remove(segment);
        corrupt.add(segment);
    }

    String corruptionOf(String path) {
        return "%s is corrupt, so its segment is downloaded again: check the disk"
                .formatted(device.describe(path));
    }

    /** Makes the local segments that were prepared without compression pass the pipeline again. */
    void requireCompression() throws IOException {
        for (Map.Entry<SegmentId, StandbySegmentRecord> each : Map.copyOf(prepared).entrySet()) {
            SegmentId segment = each.getKey();
            StandbySegmentRecord found = each.getValue();
            if (!found.isCompressed()
                    && !found.files().containsKey(SegmentCompressor.INCOMPRESSIBLE)
                    && device.linkTarget(segment.dataFile()).isEmpty()) {
                prepared.remove(segment);
                outdated.put(segment, found);
            }
        }
    }

    /** Deletes a segment's record. Call before the segment changes. */
    void forget(SegmentId segment) throws IOException {
        if (prepared.remove(segment) != null) {
            records.delete(segment);
        }
    }

    /**
     * Deletes a segment's record, and throws if its data is corrupt. Call before an erasure that
     * cannot download the segment again.
     */
    public void verifyAndDeleteRecord(SegmentId segment) throws IOException {
        boolean isCorrupt = failsFirstVerification(segment);
        forget(segment);
        if (isCorrupt) {
            throw new IOException(
                    "%s is corrupt: check the disk, and run the restore again to download the segment"
                            .formatted(device.describe(segment.dataFile())));
        }
    }

    /** Deletes the records of all segments that are not prepared. */
    void forgetOthers() throws IOException {
        records.deleteExcept(
                segments().stream().map(StandbySegmentRecord::pathOf).collect(Collectors.toSet()));
    }

    /** Deletes all records. Call before a store opens the directory. */
    public void deleteAllRecords() throws IOException {
        prepared.clear();
        if (isStandby) {
            records.deleteAll();
        }
    }
}
