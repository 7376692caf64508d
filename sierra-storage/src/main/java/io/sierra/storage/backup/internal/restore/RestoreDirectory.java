package io.sierra.storage.backup.internal.restore;

import io.sierra.storage.MetaFile;
import io.sierra.storage.backup.BackupManifest;
import io.sierra.storage.backup.BackupManifest.SegmentCopy;
import io.sierra.storage.backup.BackupTarget;
import io.sierra.storage.backup.internal.AsItWasMark;
import io.sierra.storage.backup.internal.BackupDirectoryLayout;
import io.sierra.storage.backup.internal.targets.Sha256;
import io.sierra.storage.bucket.OfflineBucket;
import io.sierra.storage.bucket.internal.UnstartedOwnerMark;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.internal.BulkWriteRule;
import io.sierra.storage.internal.CloneId;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The directory of a restore, which keeps the verified segments of a failed run for the next. */
public record RestoreDirectory(Device device) {
    private static final String MARKER = BackupDirectoryLayout.UNFINISHED_RESTORE;

    /** Files that a lock attempt leaves in an otherwise empty directory. */
    private static final Set<String> IGNORED_FILES = Set.of("LOCK");

    private static final List<String> OWN_PREFIXES =
            List.of(
                    "buckets",
                    "unfinished-meta",
                    "meta.json.tmp",
                    "clock.txt",
                    CloneId.STORE_PATH,
                    "cut-",
                    "drill",
                    AsItWasMark.PATH,
                    UnstartedOwnerMark.FIRST_START,
                    "ends-early-",
                    "history-id",
                    TombstoneSpool.PATH,
                    BackupDirectoryLayout.SKIPPED_DELETIONS);

    /** Opens and locks a directory that is empty, or holds an unfinished restore. */
    public static Device open(Path directory) throws IOException {
        Device device = FileDevice.open(directory);
        try {
            if (!IGNORED_FILES.containsAll(device.list(""))
                    && !(device.exists(MARKER) && !device.exists(MetaFile.PATH))) {
                throw new IOException(
                        directory
                                + " is not empty"
                                + (device.exists(MetaFile.PATH)
                                        ? ", but holds a complete store"
                                        : "")
                                + ": specify an empty or new directory");
            }
            device.lock();
            return device;
        } catch (IOException e) {
            device.close();
            throw e;
        }
    }

    /**
     * Deletes what an earlier run wrote, except for intact segments of the backup, which it
     * returns.
     */
    public Set<SegmentCopy> keepSegmentsOf(
            BackupManifest backup, RestoreSettings settings, RestoreWorkers workers)
            throws IOException {
        Set<SegmentCopy> kept = new HashSet<>();
        Set<String> keptPaths = new HashSet<>();
        for (int id = 0; id < backup.store().bucketCount(); id++) {
            // These directories identify the owner of the files in cold storage.
            keptPaths.add(SegmentId.bucketDirectory(id));
            List<SegmentCopy> copies = backup.segmentsOf(id);
            for (SegmentCopy copy : copies) {
                String path = backup.idOf(copy).dataFile();
                // The open segment must be local and uncompressed.
                RestoreSettings allowed =
                        copy.equals(copies.getLast()) ? RestoreSettings.DEFAULT : settings;
                if (device.exists(path)) {
                    workers.download(
                            () -> isReusable(path, copy, allowed),
                            isReusable -> {
                                if (isReusable) {
                                    kept.add(copy);
                                    keptPaths.add(path);
                                }
                            });
                }
            }
        }
        workers.awaitAll();
        deleteExcept(keptPaths);
        if (settings.compresses() || settings.mayArchive()) {
            freeWorkingSpace(backup, kept);
        }
        return kept;
    }

    /**
     * Gives up the newest local segments if an earlier run has left no space to compress or index.
     */
    private void freeWorkingSpace(BackupManifest backup, Set<SegmentCopy> kept) throws IOException {
        BulkWriteRule rule = BulkWriteRule.of(device, backup.store().segmentSizeBytes());
        for (SegmentCopy copy :
                kept.stream()
                        .sorted(
                                Comparator.comparing(
                                        backup::idOf, SegmentPipeline.OLDEST_FIRST.reversed()))
                        .toList()) {
            if (rule.decide(device.usableBytes(), 0, /* canFreeSpace= */ true)
                    == BulkWriteRule.Decision.WRITE) {
                return;
            }
            String path = backup.idOf(copy).dataFile();
            if (device.linkTarget(path).isEmpty()) {
                device.delete(path);
                kept.remove(copy);
            }
        }
    }

    private boolean isReusable(String path, SegmentCopy copy, RestoreSettings settings)
            throws IOException {
        Optional<String> link = device.linkTarget(path);
        if (link.isPresent() && !settings.archivesTo(link.get())) {
            return false;
        }
        try (DeviceFile file = device.openForReading(path)) {
            return Sha256.of(file).equals(copy.sha256())
                    || (settings.compresses()
                            && file.compression() != null
                            && BackupTarget.logBytes(file) == copy.lengthBytes()
                            && Sha256.of(file, copy.lengthBytes()).equals(copy.sha256()));
        } catch (IOException _) {
            return false; // the target has another copy
        }
    }

    /** Marks the directory as unfinished, and creates the directories of the buckets. */
    public void begin(int bucketCount) throws IOException {
        if (!device.exists(MARKER)) {
            device.create(MARKER).close();
        }
        device.syncDirectory("");
        for (int id = 0; id < bucketCount; id++) {
            device.createDirectories(SegmentId.bucketDirectory(id));
        }
    }

    /**
     * Publishes the {@code meta.json} of the {@link UnfinishedStoreDevice}. That file first
     * replaces the marker, so that a single rename turns the unfinished directory into a complete
     * store.
     */
    public void finish() throws IOException {
        device.rename(UnfinishedStoreDevice.physicalPath(MetaFile.PATH), MARKER);
        device.syncDirectory("");
        device.rename(MARKER, MetaFile.PATH);
        try {
            device.syncDirectory("");
        } catch (IOException e) {
            device.rename(MetaFile.PATH, MARKER); // a failed restore must accept a rerun
            throw e;
        }
    }

    /** Deletes the files of a failed restore as far as possible. */
    public void clear(IOException cause) {
        try {
            if (device.exists(MARKER) && !device.exists(MetaFile.PATH)) {
                deleteExcept(Set.of());
                device.delete(MARKER);
                device.syncDirectory("");
            }
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }

    private void deleteColdFilesExcept(Set<String> kept) throws IOException {
        for (int id = 0; device.exists(SegmentId.bucketDirectory(id)); id++) {
            for (String name : device.list(SegmentId.segmentsDirectory(id))) {
                int number = SegmentId.numberOf(name);
                if (number >= 0) {
                    SegmentId segment =
                            new SegmentId(id, number, 0); // paths do not depend on the salt
                    OfflineBucket.deleteColdFiles(
                            device, segment, kept.contains(segment.dataFile()));
                }
            }
        }
    }

    private void deleteExcept(Set<String> kept) throws IOException {
        deleteColdFilesExcept(kept);
        for (String name : device.list("")) {
            if (OWN_PREFIXES.stream().anyMatch(name::startsWith)) {
                var _ = delete(name, kept);
            }
        }
        device.syncDirectory("");
    }

    /** Deletes a file or a tree, and returns false if the tree has a kept segment or directory. */
    private boolean delete(String path, Set<String> kept) throws IOException {
        if (kept.contains(path)) {
            if (!path.endsWith(".evts")) {
                var _ = deleteChildren(path, kept);
            }
            return false;
        }
        try {
            device.delete(path);
        } catch (IOException _) { // a directory that is not empty
            if (!deleteChildren(path, kept)) {
                return false;
            }
            device.delete(path);
        }
        return true;
    }

    private boolean deleteChildren(String directory, Set<String> kept) throws IOException {
        boolean isEmpty = true;
        for (String name : device.list(directory)) {
            isEmpty &= delete(directory + "/" + name, kept);
        }
        device.syncDirectory(directory);
        return isEmpty;
    }

    /** Replaces a restored segment with the eraser's output. */
    public static void rewrite(
            Device device, SegmentId id, long dataEnd, SegmentEraser eraser, long nowNanos)
            throws IOException {
        String path = id.dataFile() + AtomicFile.TEMPORARY_SUFFIX;
        DeviceFile file = device.openForReading(id.dataFile());
        boolean packs = file.compression() != null; // the disk may lack space for uncompressed data
        eraser.rewrite(file, dataEnd, nowNanos, packs, device, path);
        device.rename(path, id.dataFile());
        device.syncDirectory(id.directory());
    }
}
