package io.sierra.tools.store;

import io.sierra.backup.BackupTarget;
import io.sierra.backup.BackupTargetLocation;
import io.sierra.backup.DivergedStoreException;
import io.sierra.backup.RecoveryPoints;
import io.sierra.backup.ReplacedStores;
import io.sierra.backup.UndoneErasureTracker;
import io.sierra.backup.UnreadablePartitionException;
import io.sierra.backup.continuous.BackupTargetLineageCheck;
import io.sierra.storage.archive.RestoreDrillArchiveGuard;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.clone.CloneStagingDirectory;
import io.sierra.storage.meta.BackupKind;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.remote.RemoteBackupSource;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Stops a backup of the wrong store from displacing the existing backups in a backup location. The
 * wrong store may be a copy restored for a test ({@code --drill}), a node that is still copying its
 * files from another node, or a store for which {@code --take-over} (take over another store's
 * location) was given by mistake.
 */
final class BackupOverwriteGuard {
    private final BackupTargetLocation location;
    private final PrintWriter err;
    private final BackupKind kind;
    private final TakeoverConfirmation confirmation;
    private boolean isTakeoverPending;
    private boolean isAsItWas;

    BackupOverwriteGuard(
            BackupTargetLocation location,
            BackupKind kind,
            boolean takesOver,
            boolean isConfirmed,
            PrintWriter err) {
        this.confirmation = new TakeoverConfirmation(location, isConfirmed, err);
        this.kind = kind;
        this.location = location;
        this.isTakeoverPending = takesOver;
        this.err = err;
    }

    /** Throws if a data directory must not be backed up to the target. */
    void admit(StoreFiles store) throws IOException {
        // The store is still empty, and its id is about to change.
        if (store.device().exists(CloneStagingDirectory.PATH)) {
            throw new CommandFailedException(
                    "the node is still copying the files of another node: run the backup again"
                            + " when the copy is complete (see 'sierradb cluster status')");
        }
        UUID storeId = store.metadata().storeId();
        if (RestoreDrillArchiveGuard.hasDrillMarker(store.device())) {
            new RestoreDrillBackupGuard(location).admit(store);
        }
        // Check before locking, because a target that is too full to lock is pruned.
        try (BackupTarget target = location.openUnlocked()) {
            if (target.baseIds().isEmpty() && target.storeId().equals(Optional.of(storeId))) {
                target.requireNoBackupsOfClone(store.device());
            }
        }
    }

    /** Throws if a server must not be backed up to the target. Call for each new connection. */
    void admit(RemoteBackupSource source) throws IOException {
        isAsItWas = source.isAsItWas();
        if (source.isDrill()) {
            new RestoreDrillBackupGuard(location).admit(source, kind);
        }
        if (isTakeoverPending) {
            checkTakeover(source);
        }
    }

    /** Only the first recovery point can take the target over. */
    void onRecoveryPoint() {
        isTakeoverPending = false;
    }

    /**
     * Seals a store that the target has rejected, if a takeover has replaced the store.
     *
     * @return true if the store is now sealed
     */
    boolean sealIfReplaced(RemoteBackupSource source) throws IOException {
        try (BackupTarget target = location.openUnlocked()) {
            Optional<Instant> takeover =
                    new ReplacedStores(target).takeoverTimeOf(source.history());
            return takeover.isPresent() && source.seal(takeover.get());
        }
    }

    /** Returns the error for the last admitted server, with the remedies that suit its restore. */
    String explain(DivergedStoreException failure) {
        return failure.getMessage()
                + (isAsItWas
                        ? ". The store was restored with --as-it-was, so a target from before that"
                                + " restore would erase data again"
                        : ", or pass --take-over once if this store replaces the backed-up store");
    }

    /** Runs before the takeover writes its fence, which would assign the target to the store. */
    private void requireNoUndoneErasures(BackupTarget target, RemoteBackupSource source)
            throws IOException {
        List<String> problems = new ArrayList<>();
        List<UndoneErasureTracker.UndoneTombstone> undone = List.of();
        try {
            undone =
                    new UndoneErasureTracker(target, problems::add)
                            .findOnServer(source, source.cut().ends());
        } catch (UnreadablePartitionException e) {
            problems.add(String.valueOf(e.getMessage()));
        }
        String rejection =
                "cannot take over %s: the store was restored with --as-it-was, and %s: use a new"
                        + " target";
        List<String> commands = UndoneErasureTracker.commandsFor(undone);
        if (!commands.isEmpty()) {
            err.println(
                    "sierradb: the target holds erasures that the server lacks. Repeat only the"
                            + " correct ones, in redis-cli:");
            commands.forEach(command -> err.println("  " + command));
        }
        if (!undone.isEmpty()) {
            throw new CommandFailedException(
                    rejection.formatted(
                            location, "every restore from this target would erase the data again"));
        }
        if (!problems.isEmpty()) {
            throw new CommandFailedException(
                    rejection.formatted(
                            location,
                            "the target's erasures cannot be checked ("
                                    + problems.getFirst()
                                    + ")"));
        }
    }

    private void checkTakeover(RemoteBackupSource source) throws IOException {
        try (BackupTarget target = location.openUnlocked()) {
            if (isAsItWas
                    && !BackupTargetLineageCheck.isOwner(
                            target, location.deltaLog(), source.history())) {
                requireNoUndoneErasures(target, source);
            }
            BackupTargetLineageCheck check =
                    new BackupTargetLineageCheck(
                            target, location.deltaLog(), source, source.cut().ends());
            BackupTargetLineageCheck.Verdict verdict =
                    check.run(source.cut().store().storeId(), source.history());
            switch (verdict) {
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
            confirmation.confirmAndRecord(
                    target, source, verdict == BackupTargetLineageCheck.Verdict.SAFE);
        }
    }

    private void warnOfUnrelatedStore(BackupTarget target) throws IOException {
        RecoveryPoints points = new RecoveryPoints(target);
        Optional<Instant> newest = points.newestTime();
        err.printf(
                "sierradb: WARNING: the store appears to be unrelated to the backups in %s. After"
                        + " the takeover, a restore returns only the events of this store. Until"
                        + " --keep-days prunes the earlier history, restore it with:%n"
                        + "  sierradb restore %s %s --dir DIRECTORY%n",
                location,
                ShellQuoting.of(location),
                newest.isPresent()
                        ? "--to-time " + newest.get()
                        : "--backup " + points.baseBackupIdFor(Optional.empty()));
    }
}
