package io.sierra.storage.clone;

import io.sierra.storage.archive.ColdFiles;
import io.sierra.storage.bucket.BucketDirectorySwap;
import io.sierra.storage.bucket.StandbySegmentRecord;
import io.sierra.storage.index.OfflineIndexFileManager;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DevicePath;
import io.sierra.storage.io.FileChecksum;
import io.sierra.storage.meta.BackupDirectoryLayout;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The segments and indexes that a node has prepared as a standby, and that it therefore need not
 * download when it clones the restored store (rule N7 in docs/internals/replication.md). They wait
 * in {@code clone/seed} until the installation.
 *
 * <p>The standby's {@code buckets} directory receives the clone, because its inode identifies the
 * owner of the seed's files in cold storage.
 */
public record Seed(Device device) {
    private static final Logger LOG = LoggerFactory.getLogger(Seed.class);

    static final String PATH = CloneStagingDirectory.PATH + "/seed";

    private static final String BUCKETS = CloneStagingDirectory.BUCKETS;

    public boolean exists() throws IOException {
        return device.exists(PATH);
    }

    /**
     * Turns a standby into a blank directory with a seed. Does nothing to any other directory. Call
     * before the store is opened. After a crash, the next call continues.
     */
    public void createFromStandby() throws IOException {
        if (!device.exists(BackupDirectoryLayout.UNFINISHED_RESTORE)
                || device.exists(StoreMetadata.PATH)
                || !(exists() || BackupDirectoryLayout.isStandby(device))) {
            return;
        }
        device.lock();
        if (!exists()) {
            for (int id = 0; device.exists(SegmentId.bucketDirectory(id)); id++) {
                settleColdFiles(id);
            }
            device.createDirectories(PATH);
        }
        if (device.exists(BUCKETS)) {
            for (String name : device.list(BUCKETS)) {
                device.rename(BUCKETS + "/" + name, PATH + "/" + name);
            }
            device.syncDirectory(PATH);
            device.syncDirectory(BUCKETS);
            device.rename(BUCKETS, CloneStagingDirectory.PATH + "/" + BUCKETS);
        }
        device.syncDirectory(CloneStagingDirectory.PATH);
        device.syncDirectory("");
        device.delete(BackupDirectoryLayout.UNFINISHED_RESTORE);
        device.syncDirectory("");
        LOG.info(
                "the data directory is a standby: this node waits for the restored node 0, and then"
                        + " copies only the segments that differ");
    }

    /** Deletes unlinked copies, and throws if the links lead to another directory's files. */
    private void settleColdFiles(int bucketId) throws IOException {
        Set<Integer> unlinked = ColdFiles.segmentsWithUnlinkedCopies(device, bucketId);
        boolean isOwner = false;
        for (int number : SegmentId.numbersIn(device, SegmentId.segmentsDirectory(bucketId))) {
            SegmentId segment = segment(bucketId, number);
            boolean isCold = device.linkTarget(segment.dataFile()).isPresent();
            if (unlinked.contains(number) || (isCold && !isOwner)) {
                ColdFiles.delete(device, segment, /* keepsLinked= */ true);
                isOwner |= isCold;
            }
        }
    }

    /** Returns the stored length of all segments and indexes. */
    public long lengthBytes() throws IOException {
        long lengthBytes = 0;
        for (int id = 0; id < bucketCount(); id++) {
            lengthBytes += lengthBytesOf(id);
        }
        return lengthBytes;
    }

    /** Returns the stored length of a bucket's segments and indexes. */
    public long lengthBytesOf(int bucketId) throws IOException {
        long lengthBytes = 0;
        for (SegmentId segment : segmentsOf(bucketId)) {
            lengthBytes +=
                    recordOf(segment).stream()
                            .flatMap(found -> found.files().values().stream())
                            .mapToLong(FileChecksum::lengthBytes)
                            .sum();
        }
        return lengthBytes;
    }

    /**
     * Deletes the segments of a bucket that may differ from the donor's.
     *
     * @param checksums the donor's {@link RestoredSegmentChecksums}
     * @return the files of the listing that the seed does not replace
     */
    public List<CloneFileInfo> retainMatching(
            int bucketId, List<CloneFileInfo> listing, Map<Integer, String> checksums)
            throws IOException {
        Set<Integer> kept = new TreeSet<>();
        for (SegmentId segment : segmentsOf(bucketId)) {
            if (matches(segment, checksums)) {
                kept.add(segment.segmentNumber());
            } else {
                delete(segment);
            }
        }
        for (CloneFileInfo file : listing) {
            if (file.isSegment() && !kept.contains(file.segmentNumber())) {
                deleteRecord(segment(bucketId, file.segmentNumber())); // of a missing segment
            }
        }
        // The donor's merged indexes and its catalog grow with the store, so they are rebuilt.
        return kept.isEmpty()
                ? listing
                : listing.stream()
                        .filter(file ->
                                !file.spansSegments() && !kept.contains(file.directoryNumber()))
                        .toList();
    }

    /** The indexes of a segment also depend on the header and the checkpoint of the next one. */
    private boolean matches(SegmentId segment, Map<Integer, String> checksums) throws IOException {
        Optional<StandbySegmentRecord> found = recordOf(segment);
        return found.isPresent()
                && found.get().sha256().equals(checksums.get(segment.segmentNumber()))
                && found.get().nextSha256().equals(checksums.get(segment.segmentNumber() + 1))
                && found.get().indexVersion() == OfflineIndexFileManager.formatVersion()
                && found.get().matchesDirectory(device, inSeed(segment.directory()));
    }

    /**
     * Moves the segments into the received buckets, and records their checksums, so that this node
     * can be the donor of another seed.
     *
     * @return true if any of the segments is compressed
     */
    boolean moveIntoClone(int bucketCount) throws IOException {
        RestoredSegmentChecksums checksums = new RestoredSegmentChecksums();
        boolean hasCompressed = false;
        for (int id = 0; id < bucketCount; id++) {
            List<SegmentId> segments = segmentsOf(id);
            for (SegmentId segment : segments) {
                StandbySegmentRecord found =
                        recordOf(segment)
                                .orElseThrow(() ->
                                        new IOException(
                                                device.describe(pathOfRecord(segment))
                                                        + " is corrupt"));
                hasCompressed |= found.isCompressed();
                checksums.add(device, segment, inSeed(segment.dataFile()), found.sha256());
                device.rename(inSeed(segment.directory()), inClone(segment.directory()));
            }
            if (!segments.isEmpty()) {
                syncSegmentDirectories(id);
            }
        }
        checksums.write(device);
        return hasCompressed;
    }

    /** Undoes the moves of an installation that did not commit. */
    void reclaim() throws IOException {
        for (int id = 0; id < bucketCount(); id++) {
            for (int number :
                    SegmentId.numbersIn(device, inClone(SegmentId.segmentsDirectory(id)))) {
                SegmentId segment = segment(id, number);
                if (device.exists(pathOfRecord(segment))
                        && !device.exists(inSeed(segment.directory()))) {
                    device.rename(inClone(segment.directory()), inSeed(segment.directory()));
                    syncSegmentDirectories(id);
                }
            }
        }
    }

    private void syncSegmentDirectories(int bucketId) throws IOException {
        device.syncDirectory(inClone(SegmentId.segmentsDirectory(bucketId)));
        device.syncDirectory(inSeed(SegmentId.segmentsDirectory(bucketId)));
    }

    /** Deletes the seed, including its files in cold storage, which no erasure would reach. */
    void delete() throws IOException {
        reclaim();
        for (int id = 0; id < bucketCount(); id++) {
            for (SegmentId segment : segmentsOf(id)) {
                delete(segment);
            }
        }
        BucketDirectorySwap.deleteTree(device, PATH);
    }

    /**
     * Deletes the record first, because {@link #reclaim} treats a record without its segment as an
     * interrupted move.
     */
    private void delete(SegmentId segment) throws IOException {
        deleteRecord(segment);
        Optional<String> link = device.linkTarget(inSeed(segment.dataFile()));
        if (link.isPresent()) {
            ColdFiles.deleteLinkTarget(device, link.get());
        }
        BucketDirectorySwap.deleteTree(device, inSeed(segment.directory()));
        device.syncDirectory(inSeed(SegmentId.segmentsDirectory(segment.bucketId())));
    }

    private void deleteRecord(SegmentId segment) throws IOException {
        if (device.exists(pathOfRecord(segment))) {
            device.delete(pathOfRecord(segment));
            device.syncDirectory(DevicePath.parent(pathOfRecord(segment)));
        }
    }

    private int bucketCount() throws IOException {
        return device.list(PATH).stream()
                .filter(name -> name.matches("\\d{5}"))
                .mapToInt(name -> Integer.parseInt(name) + 1)
                .max()
                .orElse(0);
    }

    private List<SegmentId> segmentsOf(int bucketId) throws IOException {
        return SegmentId.numbersIn(device, inSeed(SegmentId.segmentsDirectory(bucketId))).stream()
                .map(number -> segment(bucketId, number))
                .toList();
    }

    private Optional<StandbySegmentRecord> recordOf(SegmentId segment) {
        return StandbySegmentRecord.read(device, pathOfRecord(segment));
    }

    private static String pathOfRecord(SegmentId segment) {
        return inSeed(StandbySegmentRecord.pathOf(segment));
    }

    private static SegmentId segment(int bucketId, int number) {
        return new SegmentId(bucketId, number, 0); // paths do not depend on the salt
    }

    /** Translates a path of a store. */
    private static String inSeed(String path) {
        return PATH + path.substring(BUCKETS.length());
    }

    private static String inClone(String path) {
        return CloneStagingDirectory.PATH + "/" + path;
    }
}
