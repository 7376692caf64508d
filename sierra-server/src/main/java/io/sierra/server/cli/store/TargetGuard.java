package io.sierra.server.cli.store;

import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.server.cli.transfer.RemoteStore;
import io.sierra.storage.archive.internal.RestoreDrillGuard;
import io.sierra.storage.backup.BackupTarget;
import io.sierra.storage.backup.RecoveryPoints;
import io.sierra.storage.backup.internal.IdFile;
import io.sierra.storage.backup.internal.delta.TakeoverCheck;
import io.sierra.storage.backup.internal.targets.TargetLocation;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.clone.internal.CloneDirectory;
import io.sierra.storage.io.AtomicFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * Keeps a drill's copy, a clone, or a mistaken takeover, from displacing the backups in a target.
 */
final class TargetGuard {
    private final TargetLocation location;
    private final PrintWriter err;
    private boolean isTakeoverPending;

    TargetGuard(TargetLocation location, boolean takesOver, PrintWriter err) {
        this.location = location;
        this.isTakeoverPending = takesOver;
        this.err = err;
    }

    /** Throws if a data directory must not be backed up to the target. */
    void admit(StoreFiles store) throws IOException {
        // The store is still empty, and its id is about to change.
        if (store.device().exists(CloneDirectory.PATH)) {
            throw new CommandFailedException(
                    "the node is still copying the files of another node: run the backup again"
                            + " when the copy is complete (see 'sierradb cluster status')");
        }
        UUID storeId = store.meta().storeId();
        if (RestoreDrillGuard.isMarked(store.device())) {
            admitDrill(storeId, IdFile.HISTORY.of(store.device()).orElse(storeId));
        }
        // Check before locking, because a target that is too full to lock is pruned.
        try (BackupTarget target = location.view()) {
            if (target.baseIds().isEmpty() && target.storeId().equals(Optional.of(storeId))) {
                target.requireNoSiblingOf(store.device());
            }
        }
    }

    /** Throws if a server must not be backed up to the target. Call for each new connection. */
    void admit(RemoteStore source) throws IOException {
        if (source.isDrill()) {
            admitDrill(source.cut().store().storeId(), source.history());
        }
        if (isTakeoverPending) {
            checkTakeover(source);
        }
    }

    /** Only the first recovery point can take the target over. */
    void onRecoveryPoint() {
        isTakeoverPending = false;
    }

    /** A drill's copy may write only to a target that is empty, or that the same copy owns. */
    private void admitDrill(UUID storeId, UUID history) throws IOException {
        String marker = "manifests/" + history + ".drill";
        try (BackupTarget target = location.view()) {
            boolean isOwner =
                    target.baseIds().isEmpty()
                            ? target.device().exists(marker)
                            : TakeoverCheck.isOwner(target, location.log(), history);
            if (isOwner) {
                return;
            }
            requireNoBackups(target); // before the lock, which would disturb the original's backup
        }
        try (BackupTarget target = location.openOrCreate(storeId)) {
            requireNoBackups(target);
            AtomicFile.write(target.device(), marker, new byte[] {'\n'});
        }
    }

    private void requireNoBackups(BackupTarget target) throws IOException {
        if (!target.ids().isEmpty()) {
            throw new CommandFailedException(
                    "the store was restored with --drill, so it cannot write to the backups in "
                            + location
                            + ": use a new target or, if this copy replaces the original, delete"
                            + " the file 'drill' in the restored directory and restart its server");
        }
    }

    private void checkTakeover(RemoteStore source) throws IOException {
        try (BackupTarget target = location.view()) {
            TakeoverCheck check =
                    new TakeoverCheck(target, location.log(), source, source.cut().ends());
            switch (check.run(source.cut().store().storeId(), source.history())) {
                case SAFE -> {}
                case UNRELATED -> warnOfUnrelatedStore(target);
                case UNRELATED_AND_EMPTY ->
                        throw new CommandFailedException(
                                "cannot take over "
                                        + location
                                        + ": the store has no events, and is unrelated to the"
                                        + " backups: start the server on the restored directory"
                                        + " (check its setting 'dir'), or use a new target");
            }
        }
    }

    private void warnOfUnrelatedStore(BackupTarget target) throws IOException {
        RecoveryPoints points = new RecoveryPoints(target);
        Optional<Instant> newest = points.newest();
        err.printf(
                "sierradb: WARNING: the store appears to be unrelated to the backups in %s. After"
                        + " the takeover, a restore returns only the events of this store. Until"
                        + " --keep-days prunes the earlier history, restore it with:%n"
                        + "  sierradb restore %s %s --dir DIRECTORY%n",
                location,
                ShellWord.of(location),
                newest.isPresent()
                        ? "--to-time " + newest.get()
                        : "--backup " + points.startIdOf(Optional.empty()));
        err.flush();
    }
}
