package io.sierra.backup.restore;

import io.sierra.storage.bucket.StandbySegmentRecord;
import io.sierra.storage.bucket.UnopenedBucket;
import io.sierra.storage.index.OfflineIndexFileManager;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileChecksum;
import io.sierra.storage.meta.BackupDirectoryLayout;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Reads and writes the files in which a {@link StandbyDataDirectory} records each segment that it
 * has downloaded and indexed ({@link StandbySegmentRecord}). A record is written after the files
 * that it describes, and <b>durably deleted before any of these files changes</b>. Different
 * threads may work on different segments.
 *
 * <p>The records are inside the buckets, so that the restore of an earlier release deletes them.
 */
record StandbySegmentRecordStore(Device device) {
    private static String directoryOf(int bucketId) {
        return BackupDirectoryLayout.standbyRecordsDirectory(bucketId);
    }

    /** Marks the directory as a standby. */
    void createDirectories(int bucketCount) throws IOException {
        for (int id = 0; id < bucketCount; id++) {
            device.createDirectories(directoryOf(id));
        }
    }

    Optional<StandbySegmentRecord> read(SegmentId segment) {
        return StandbySegmentRecord.read(device, StandbySegmentRecord.pathOf(segment));
    }

    /**
     * Records a sealed segment that the bucket has just indexed, unless entries are lost.
     *
     * @param checksums the SHA-256 of each segment in the manifest
     */
    void write(
            SegmentId segment,
            UnopenedBucket bucket,
            Map<SegmentId, String> checksums,
            long nowMillis)
            throws IOException {
        if (bucket.hasLosses()) {
            return;
        }
        Map<String, FileChecksum> files = new TreeMap<>();
        for (String name : device.list(segment.directory())) {
            files.put(
                    name, FileChecksum.of(device.openForReading(segment.directory() + "/" + name)));
        }
        new StandbySegmentRecord(
                        Objects.requireNonNull(checksums.get(segment)),
                        Objects.requireNonNull(checksums.get(segment.next())),
                        OfflineIndexFileManager.formatVersion(),
                        isCompressed(segment),
                        bucket.hasUserAccounts(segment.segmentNumber()),
                        bucket.hasDeadlineRecords(segment.segmentNumber()),
                        files,
                        nowMillis)
                .write(device, StandbySegmentRecord.pathOf(segment));
    }

    private boolean isCompressed(SegmentId segment) throws IOException {
        try (DeviceFile file = device.openForReading(segment.dataFile())) {
            return file.compressedSegment() != null;
        }
    }

    void update(SegmentId segment, StandbySegmentRecord newRecord) throws IOException {
        newRecord.write(device, StandbySegmentRecord.pathOf(segment));
    }

    void delete(SegmentId segment) throws IOException {
        device.delete(StandbySegmentRecord.pathOf(segment));
        device.syncDirectory(directoryOf(segment.bucketId()));
    }

    /** Deletes all files of the records' directories, except for the given paths. */
    void deleteExcept(Set<String> kept) throws IOException {
        for (int id = 0; device.exists(SegmentId.bucketDirectory(id)); id++) {
            if (device.exists(directoryOf(id))) {
                for (String name : device.list(directoryOf(id))) {
                    String path = directoryOf(id) + "/" + name;
                    if (!kept.contains(path)) {
                        device.delete(path);
                    }
                }
                device.syncDirectory(directoryOf(id));
            }
        }
    }

    void deleteAll() throws IOException {
        deleteExcept(Set.of());
        for (int id = 0; device.exists(SegmentId.bucketDirectory(id)); id++) {
            if (device.exists(directoryOf(id))) {
                device.delete(directoryOf(id));
                device.syncDirectory(SegmentId.bucketDirectory(id));
            }
        }
    }
}
