package io.sierra.backup.restore;

import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.targets.Sha256;
import io.sierra.storage.erase.SegmentEraser;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.meta.BackupDirectoryLayout;
import io.sierra.storage.meta.DataDirectory;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.resources.BulkWritePolicy;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * The destination directory of a restore, which is marked as unfinished until the restore
 * completes. Verified segments that an interrupted restore or a standby has left there are kept for
 * reuse.
 */
public record RestoreDirectory(Device device) {
    private static final String MARKER = BackupDirectoryLayout.UNFINISHED_RESTORE;

    /** Files that a lock attempt leaves in an otherwise empty directory. */
    private static final Set<String> IGNORED_FILES = Set.of("LOCK");

    /** Opens and locks a directory that is empty, or holds an unfinished restore. */
    public static Device open(Path directory) throws IOException {
        Device device = DataDirectory.open(directory);
        try {
            if (!IGNORED_FILES.containsAll(device.list(""))
                    && !(device.exists(MARKER) && !device.exists(StoreMetadata.PATH))) {
                throw new IOException(
                        directory
                                + " is not empty"
                                + (device.exists(StoreMetadata.PATH)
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
    Set<SegmentCopy> keepSegmentsOf(
            BackupManifest backup,
            StandbySegmentSet prepared,
            RestoreSettings settings,
            RestoreWorkers workers)
            throws IOException {
        Set<SegmentCopy> open = openSegmentsOf(backup);
        Set<SegmentCopy> kept = findIntactSegments(backup, open, prepared, settings, workers);
        prepared.forgetOthers();
        deleteAllExcept(backup, kept, prepared);
        int sealedCount = backup.segments().size() - open.size();
        boolean hasUnpreparedSealed = prepared.segments().size() < sealedCount;
        if (hasUnpreparedSealed && (settings.isCompressionEnabled() || settings.mayArchive())) {
            freeWorkingSpace(backup, kept, prepared);
        }
        return kept;
    }

    static Set<SegmentCopy> openSegmentsOf(BackupManifest backup) {
        return IntStream.range(0, backup.store().bucketCount())
                .mapToObj(backup::segmentsOf)
                .filter(copies -> !copies.isEmpty())
                .map(List::getLast)
                .collect(Collectors.toSet());
    }

    private Set<SegmentCopy> findIntactSegments(
            BackupManifest backup,
            Set<SegmentCopy> open,
            StandbySegmentSet prepared,
            RestoreSettings settings,
            RestoreWorkers workers)
            throws IOException {
        Set<SegmentCopy> intact = new HashSet<>();
        for (SegmentCopy copy : backup.segments()) {
            SegmentId segment = backup.segmentIdOf(copy);
            if (prepared.contains(segment)) {
                intact.add(copy);
            } else if (device.exists(segment.dataFile()) && !prepared.isCorrupt(segment)) {
                // The open segment must be local and uncompressed.
                RestoreSettings allowed = open.contains(copy) ? RestoreSettings.DEFAULT : settings;
                workers.download(
                        () ->
                                prepared.hasReusableData(segment)
                                        || isReusable(segment.dataFile(), copy, allowed),
                        isReusable -> {
                            if (isReusable) {
                                intact.add(copy);
                            }
                        });
            }
        }
        workers.awaitAll();
        return intact;
    }

    /** Of a kept segment that is not prepared, only the data file stays. */
    private void deleteAllExcept(
            BackupManifest backup, Set<SegmentCopy> kept, StandbySegmentSet prepared)
            throws IOException {
        Set<String> keptPaths = new HashSet<>();
        Set<String> untouchedPaths = new HashSet<>();
        for (int id = 0; id < backup.store().bucketCount(); id++) {
            // These directories identify the owner of the files in cold storage.
            keptPaths.add(SegmentId.bucketDirectory(id));
            untouchedPaths.add(BackupDirectoryLayout.standbyRecordsDirectory(id));
        }
        kept.forEach(copy -> keptPaths.add(backup.segmentIdOf(copy).dataFile()));
        prepared.segments().forEach(segment -> untouchedPaths.add(segment.directory()));
        new RestoreCleanup(device, keptPaths, untouchedPaths).run();
    }

    /**
     * Gives up the newest local segments if an earlier run has left no space to compress or index.
     */
    private void freeWorkingSpace(
            BackupManifest backup, Set<SegmentCopy> kept, StandbySegmentSet prepared)
            throws IOException {
        BulkWritePolicy rule = BulkWritePolicy.of(device, backup.store().segmentSizeBytes());
        for (SegmentCopy copy :
                kept.stream()
                        .filter(each -> !prepared.contains(backup.segmentIdOf(each)))
                        .sorted(
                                Comparator.comparing(
                                        backup::segmentIdOf,
                                        SegmentRestorePipeline.OLDEST_FIRST.reversed()))
                        .toList()) {
            if (rule.decide(device.usableBytes(), 0, /* canFreeSpace= */ true)
                    == BulkWritePolicy.Decision.WRITE) {
                return;
            }
            String path = backup.segmentIdOf(copy).dataFile();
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
                    || (settings.isCompressionEnabled()
                            && file.compressedSegment() != null
                            && BackupTarget.logLengthBytes(file) == copy.lengthBytes()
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
     * Publishes the {@code meta.json} of the {@link IncompleteRestoreDevice}. That file first
     * replaces the marker, so that a single rename turns the unfinished directory into a complete
     * store.
     */
    public void finish() throws IOException {
        device.rename(IncompleteRestoreDevice.physicalPath(StoreMetadata.PATH), MARKER);
        device.syncDirectory("");
        device.rename(MARKER, StoreMetadata.PATH);
        try {
            device.syncDirectory("");
        } catch (IOException e) {
            device.rename(StoreMetadata.PATH, MARKER); // a failed restore must accept a rerun
            throw e;
        }
    }

    /** Replaces a restored segment with the eraser's output. */
    public static void rewrite(
            Device device, SegmentId id, long dataEnd, SegmentEraser eraser, long nowNanos)
            throws IOException {
        String path = id.dataFile() + AtomicFile.TEMPORARY_SUFFIX;
        DeviceFile file = device.openForReading(id.dataFile());
        boolean packs =
                file.compressedSegment() != null; // the disk may lack space for uncompressed data
        eraser.rewrite(file, dataEnd, nowNanos, packs, device, path);
        device.rename(path, id.dataFile());
        device.syncDirectory(id.directory());
    }
}
