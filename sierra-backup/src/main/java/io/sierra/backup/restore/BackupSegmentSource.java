package io.sierra.backup.restore;

import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.SegmentCopier;
import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.storage.bucket.StandbySegmentRecord;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Downloads the segment files of the backup that is being restored, and tracks their sizes and
 * which of them are missing or corrupt.
 */
final class BackupSegmentSource {
    private final BackupTarget source;
    private final BackupManifest backup;
    private final Map<SegmentCopy, String> corrupt;
    private final boolean salvages;
    private final Map<SegmentCopy, StoredFile> files = new HashMap<>();

    /** The length of a file's log, and the space that the file takes. */
    record StoredFile(long logBytes, long storedBytes, boolean isCompressed) {
        static final StoredFile MISSING = new StoredFile(-1, 0, /* isCompressed= */ false);
    }

    /**
     * Examines the files of all segments that are not prepared, and adds the missing and truncated
     * files to {@code corrupt}.
     *
     * @param salvages true to accept unusable files
     */
    BackupSegmentSource(
            BackupTarget source,
            BackupManifest backup,
            Map<SegmentCopy, String> corrupt,
            boolean salvages,
            StandbySegmentSet prepared,
            RestoreWorkers workers)
            throws IOException {
        this.source = source;
        this.backup = backup;
        this.corrupt = corrupt;
        this.salvages = salvages;
        for (SegmentCopy copy : backup.segments()) {
            Optional<StandbySegmentRecord> local = prepared.recordOf(backup.segmentIdOf(copy));
            if (local.isPresent()) {
                files.put(
                        copy,
                        new StoredFile(
                                copy.lengthBytes(),
                                local.get().dataFileChecksum().lengthBytes(),
                                local.get().isCompressed()));
            } else if (copy.file().isEmpty()) {
                markCorrupt(copy, copy.corruptions());
            } else {
                workers.download(() -> examine(copy), file -> onExamined(copy, file));
            }
        }
        workers.awaitAll();
    }

    private StoredFile examine(SegmentCopy copy) throws IOException {
        try (DeviceFile file = source.device().openForReading(copy.file())) {
            return new StoredFile(
                    BackupTarget.logLengthBytes(file),
                    file.physicalFile().size(),
                    file.compressedSegment() != null);
        } catch (NoSuchFileException _) {
            return StoredFile.MISSING;
        }
    }

    private void onExamined(SegmentCopy copy, StoredFile file) {
        files.put(copy, file);
        if (file.logBytes != copy.lengthBytes()) {
            String found = file.logBytes < 0 ? "missing" : file.logBytes + " bytes long";
            corrupt.put(
                    copy,
                    "%s is %s, but should have %d bytes"
                            .formatted(source.describe(copy), found, copy.lengthBytes()));
        }
    }

    BackupManifest manifest() {
        return backup;
    }

    StoredFile fileOf(SegmentCopy copy) {
        return files.getOrDefault(copy, StoredFile.MISSING);
    }

    void markCorrupt(SegmentCopy copy, List<String> problems) {
        corrupt.putIfAbsent(copy, String.join("\n  ", problems));
    }

    /** Returns true if the file is unusable, or was copied from a corrupt segment. */
    boolean isCorrupt(SegmentCopy copy) {
        return corrupt.containsKey(copy) || !copy.corruptions().isEmpty();
    }

    /** Throws if any file is known to be unusable, unless the restore salvages such files. */
    void requireUsable() throws CorruptBackupTargetException {
        List<String> problems =
                backup.segments().stream().filter(corrupt::containsKey).map(corrupt::get).toList();
        if (!salvages && !problems.isEmpty()) {
            throw new CorruptBackupTargetException(
                    "backup %s is incomplete:\n  %s"
                            .formatted(backup.id(), String.join("\n  ", problems)));
        }
    }

    /** Durably copies a file into a store, and returns the file's problems. Any thread. */
    List<String> download(SegmentCopy copy, Device store, SegmentCopier copier) throws IOException {
        SegmentId segment = backup.segmentIdOf(copy);
        store.createDirectories(segment.directory());
        List<String> problems = new ArrayList<>();
        long length = fileOf(copy).logBytes;
        if (length >= 0) {
            try (DeviceFile file = source.device().openForReading(copy.file())) {
                // A rerun must not reuse a file whose sync has failed.
                String path = segment.dataFile() + AtomicFile.TEMPORARY_SUFFIX;
                SegmentCopier.Copied copied =
                        copier.copy(file.physicalFile(), file.physicalFile().size(), store, path);
                store.rename(path, segment.dataFile());
                problems.addAll(copied.problems());
                source.describeChecksumMismatch(copy, copied.sha256()).ifPresent(problems::add);
            }
        }
        if (length < copy.lengthBytes()) { // zeros stand in for the lost part of a salvaged segment
            try (DeviceFile file =
                    length < 0
                            ? store.create(segment.dataFile())
                            : store.open(segment.dataFile())) {
                file.setSize(copy.lengthBytes());
                file.sync();
            }
        }
        store.syncDirectory(segment.directory());
        return problems;
    }
}
