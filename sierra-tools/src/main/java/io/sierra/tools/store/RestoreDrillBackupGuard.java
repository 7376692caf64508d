package io.sierra.tools.store;

import io.sierra.backup.BackupTarget;
import io.sierra.backup.BackupTargetLocation;
import io.sierra.backup.RestoreDrillBackupDetector;
import io.sierra.backup.continuous.BackupTargetLineageCheck;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.meta.BackupKind;
import io.sierra.storage.meta.BackupTimestampFiles;
import io.sierra.storage.meta.HistoryIdFile;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.remote.RemoteBackupSource;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * Keeps a store that was restored only as a test ({@code restore --drill}) from overwriting real
 * backups: it may back up only to a location that is empty or already its own. A rejection raises
 * the monitoring alert for backups, because production may be running on the test copy.
 */
record RestoreDrillBackupGuard(BackupTargetLocation location) {
    private interface Proof {
        boolean showsOwnershipOf(BackupTarget target) throws IOException;
    }

    private interface Alert {
        void raise() throws IOException;
    }

    void admit(StoreFiles store) throws IOException {
        Path directory = Path.of(store.describe(""));
        UUID storeId = store.metadata().storeId();
        BackupTimestampFiles times = new BackupTimestampFiles(directory);
        Optional<Instant> restoredAt = RestoreDrillBackupDetector.restoreTimeOf(directory);
        Proof proof =
                target ->
                        restoredAt.isPresent()
                                && new RestoreDrillBackupDetector(target, restoredAt.get())
                                        .isNewestBackupFromDirectory(store, times);
        if (!claim(storeId, HistoryIdFile.HISTORY.read(directory).orElse(storeId), proof)) {
            throw rejection(() -> times.markExpected(BackupKind.DIR));
        }
    }

    void admit(RemoteBackupSource source, BackupKind kind) throws IOException {
        if (!claim(
                source.cut().store().storeId(),
                source.history(),
                target -> hasWritten(source, target))) {
            throw rejection(() -> source.noteExpected(kind));
        }
    }

    private static boolean hasWritten(RemoteBackupSource source, BackupTarget target)
            throws IOException {
        // The history of a cluster is its store id, which is newer than the restore.
        if (target.baseIds().isEmpty() && target.storeId().equals(Optional.of(source.history()))) {
            return true;
        }
        Optional<Instant> restoredAt = source.drillTime();
        return restoredAt.isPresent()
                && new RestoreDrillBackupDetector(target, restoredAt.get())
                        .isNewestBackupFromServer(source, source.cut().ends());
    }

    /** Returns false, without locking the target, if another store owns the target. */
    private boolean claim(UUID storeId, UUID history, Proof proof) throws IOException {
        String marker = "manifests/" + history + ".drill";
        try (BackupTarget target = location.openUnlocked()) {
            boolean isOwner =
                    target.baseIds().isEmpty()
                            ? target.device().exists(marker)
                            : BackupTargetLineageCheck.isOwner(
                                    target, location.deltaLog(), history);
            if (isOwner) {
                return true;
            }
            if (!target.ids().isEmpty()) {
                boolean isProven = proof.showsOwnershipOf(target);
                if (isProven) {
                    recordProof(storeId, marker);
                }
                return isProven;
            }
        }
        try (BackupTarget target = location.openOrCreate(storeId)) {
            boolean isEmpty = target.ids().isEmpty();
            if (isEmpty) {
                write(target, marker);
            }
            return isEmpty;
        }
    }

    private void recordProof(UUID storeId, String marker) {
        try (BackupTarget target = location.openOrCreate(storeId)) {
            write(target, marker);
        } catch (IOException _) {
            // The backup prunes a full target, and reports other problems.
        }
    }

    private static void write(BackupTarget target, String marker) throws IOException {
        AtomicFile.write(target.device(), marker, new byte[] {'\n'});
    }

    private CommandFailedException rejection(Alert alert) {
        String message =
                "the store was restored with --drill, so it cannot write to the backups in "
                        + location
                        + ": use a new target or, if this copy replaces the original, delete"
                        + " the file 'drill' in the restored directory and restart its server";
        try {
            alert.raise();
            return new CommandFailedException(message);
        } catch (IOException | CommandFailedException e) {
            return new CommandFailedException(
                    message + ". This failure is not reported to monitoring: " + e.getMessage(), e);
        }
    }
}
