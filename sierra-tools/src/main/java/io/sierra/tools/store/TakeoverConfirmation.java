package io.sierra.tools.store;

import io.sierra.backup.BackupTarget;
import io.sierra.backup.BackupTargetLocation;
import io.sierra.backup.DeltasSinceRestore;
import io.sierra.backup.ReplacedStores;
import io.sierra.storage.meta.RestoreOrigin;
import io.sierra.tools.CommandFailedException;
import io.sierra.tools.ConfirmationPrompt;
import io.sierra.tools.remote.RemoteBackupSource;
import java.io.IOException;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;

/**
 * Tells the operator what a takeover does to the store that owns the backup target, and records the
 * replacement once the operator agrees. A trial copy must not stop production by accident.
 */
final class TakeoverConfirmation {
    private final BackupTargetLocation location;
    private final PrintWriter err;
    private boolean isConfirmed;

    TakeoverConfirmation(BackupTargetLocation location, boolean isConfirmed, PrintWriter err) {
        this.location = location;
        this.isConfirmed = isConfirmed;
        this.err = err;
    }

    /**
     * Asks the operator to confirm, and records in the target that the old store is replaced. Does
     * nothing if no other store owns the target.
     *
     * @param isRelated true if the store descends from the backups, and so replaces their store
     */
    void confirmAndRecord(BackupTarget target, RemoteBackupSource source, boolean isRelated)
            throws IOException {
        ReplacedStores replaced = new ReplacedStores(target);
        Optional<UUID> owner =
                replaced.currentHistoryId().filter(id -> !id.equals(source.history()));
        if (owner.isEmpty()) {
            return;
        }
        if (source.isSealed()) { // otherwise neither store would accept appends
            throw new CommandFailedException(
                    "cannot take over "
                            + location
                            + ": the store is sealed, because another store has replaced it. If"
                            + " that takeover was a mistake, run ERESTORE UNSEAL first");
        }
        err.printf(
                isRelated
                        ? "This takeover seals the old store: when its backup next reaches %s, that"
                                + " store stops accepting appends.%n"
                        : "This takeover stops the backups of the store that writes to %s.%n",
                location);
        Optional<RestoreOrigin.Chain> origin =
                source.restoreOrigin().filter(chain -> chain.history().equals(owner.get()));
        if (origin.isPresent()) {
            printEventsSince(origin.get());
        }
        isConfirmed = isConfirmed || ConfirmationPrompt.ask("this store replaces that one", err);
        if (!isConfirmed) {
            throw new CommandFailedException(
                    "the takeover is not confirmed, and nothing was changed: add --yes to take over"
                            + " without a question, or give a trial copy a new target");
        }
        replaced.remove(source.history());
        if (isRelated) {
            replaced.add(owner.get(), Instant.now());
        } else {
            replaced.remove(owner.get());
        }
    }

    private void printEventsSince(RestoreOrigin.Chain origin) throws IOException {
        long events = DeltasSinceRestore.read(location.deltaLog(), origin).events();
        if (events == 0) {
            err.println("The old store has backed up no events since the restore.");
        } else {
            err.printf(
                    "WARNING: the old store has backed up %,d events since the restore, which this"
                            + " store lacks.%n",
                    events);
        }
    }
}
