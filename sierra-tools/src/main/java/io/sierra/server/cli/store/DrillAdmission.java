package io.sierra.server.cli.store;

import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.server.cli.transfer.RemoteStore;
import io.sierra.storage.backup.BackupTarget;
import io.sierra.storage.backup.internal.BackupKind;
import io.sierra.storage.backup.internal.BackupTimes;
import io.sierra.storage.backup.internal.DrillAuthorship;
import io.sierra.storage.backup.internal.IdFile;
import io.sierra.storage.backup.internal.delta.TakeoverCheck;
import io.sierra.storage.backup.internal.targets.TargetLocation;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.AtomicFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * Admits a drill's copy only to a target that is empty, or that the same copy owns. A rejection
 * raises the backup alert, because production may be running on the copy.
 */
record DrillAdmission(TargetLocation location) {
    private interface Proof {
        boolean showsOwnershipOf(BackupTarget target) throws IOException;
    }

    private interface Alert {
        void raise() throws IOException;
    }

    void admit(StoreFiles store) throws IOException {
        Path directory = Path.of(store.describe(""));
        UUID storeId = store.meta().storeId();
        BackupTimes times = new BackupTimes(directory);
        Optional<Instant> restoredAt = DrillAuthorship.restoreTimeOf(directory);
        Proof proof =
                target ->
                        restoredAt.isPresent()
                                && new DrillAuthorship(target, restoredAt.get())
                                        .isOfFiles(store, times);
        if (!claim(storeId, IdFile.HISTORY.of(directory).orElse(storeId), proof)) {
            throw rejection(() -> times.expect(BackupKind.DIR));
        }
    }

    void admit(RemoteStore source, BackupKind kind) throws IOException {
        if (!claim(
                source.cut().store().storeId(),
                source.history(),
                target -> hasWritten(source, target))) {
            throw rejection(() -> source.noteExpected(kind));
        }
    }

    private static boolean hasWritten(RemoteStore source, BackupTarget target) throws IOException {
        // The history of a cluster is its store id, which is newer than the restore.
        if (target.baseIds().isEmpty() && target.storeId().equals(Optional.of(source.history()))) {
            return true;
        }
        Optional<Instant> restoredAt = source.drillTime();
        return restoredAt.isPresent()
                && new DrillAuthorship(target, restoredAt.get())
                        .isOfServer(source, source.cut().ends());
    }

    /** Returns false, without locking the target, if another store owns the target. */
    private boolean claim(UUID storeId, UUID history, Proof proof) throws IOException {
        String marker = "manifests/" + history + ".drill";
        try (BackupTarget target = location.view()) {
            boolean isOwner =
                    target.baseIds().isEmpty()
                            ? target.device().exists(marker)
                            : TakeoverCheck.isOwner(target, location.log(), history);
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
