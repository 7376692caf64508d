package io.sierra.storage.backup.internal.restore;

import io.sierra.storage.backup.internal.BackupDirectoryLayout;
import io.sierra.storage.bucket.OfflineBucket;
import io.sierra.storage.index.IndexFiles;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The files that hold the {@linkplain PreparedSegment preparation records} of a standby. A record
 * is written after the files that it describes, and <b>durably deleted before any of these files
 * changes</b>. Different threads may work on different segments.
 *
 * <p>The records are inside the buckets, so that the restore of an earlier release deletes them.
 */
record PreparationRecords(Device device) {
    private static String directoryOf(int bucketId) {
        return BackupDirectoryLayout.preparedDirectory(bucketId);
    }

    private static String nameOf(SegmentId segment) {
        return "%010d.json".formatted(segment.segmentNumber());
    }

    static String pathOf(SegmentId segment) {
        return directoryOf(segment.bucketId()) + "/" + nameOf(segment);
    }

    /** Marks the directory as a standby. */
    void createDirectories(int bucketCount) throws IOException {
        for (int id = 0; id < bucketCount; id++) {
            device.createDirectories(directoryOf(id));
        }
    }

    Optional<PreparedSegment> read(SegmentId segment) {
        return PreparedSegment.read(device, pathOf(segment));
    }

    /**
     * Records a sealed segment that the bucket has just indexed, unless entries are lost.
     *
     * @param checksums the SHA-256 of each segment in the manifest
     */
    void write(
            SegmentId segment,
            OfflineBucket bucket,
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
        new PreparedSegment(
                        Objects.requireNonNull(checksums.get(segment)),
                        Objects.requireNonNull(checksums.get(segment.next())),
                        IndexFiles.formatVersion(),
                        isCompressed(segment),
                        bucket.hasUsers(segment.segmentNumber()),
                        bucket.hasDeadlineRecords(segment.segmentNumber()),
                        files,
                        nowMillis)
                .write(device, pathOf(segment));
    }

    private boolean isCompressed(SegmentId segment) throws IOException {
        try (DeviceFile file = device.openForReading(segment.dataFile())) {
            return file.compression() != null;
        }
    }

    void update(SegmentId segment, PreparedSegment newRecord) throws IOException {
        newRecord.write(device, pathOf(segment));
    }

    void delete(SegmentId segment) throws IOException {
        device.delete(pathOf(segment));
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

    /** Deletes all records and their directories. */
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
