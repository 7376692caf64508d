package io.sierra.server.cli.store;

import io.sierra.cluster.membership.Identity;
import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.storage.Features;
import io.sierra.storage.MetaFile;
import io.sierra.storage.backup.BackupManifest;
import io.sierra.storage.backup.BackupTarget;
import io.sierra.storage.backup.internal.IdFile;
import io.sierra.storage.backup.internal.targets.TargetLocation;
import io.sierra.storage.check.StoreFiles;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;

/**
 * Rejects mixing {@code --dir} and {@code --address} backups in one target, with a clear error. The
 * two methods use different store ids, so the target would only report a different store.
 */
final class BackupMethodValidator {
    private BackupMethodValidator() {}

    /** Rejects a backup with {@code --dir} if the target has this store's network backups. */
    static void checkForFiles(TargetLocation target, StoreFiles store) throws IOException {
        UUID ownId = store.meta().storeId();
        Optional<UUID> found = storeIn(target).map(MetaFile::storeId);
        if (found.isEmpty() || found.get().equals(ownId)) {
            return;
        }

        if (found.get().equals(otherMethodsId(ownId))
                || found.equals(clusterStoreId(store).map(BackupMethodValidator::otherMethodsId))) {
            boolean isRestored = IdFile.HISTORY.of(store.device()).isPresent();
            throw isRestored
                    ? restoredStoreError(target)
                    : mixedMethodsError(target, "--dir", "--address");
        }
    }

    /** Rejects a backup with {@code --address} if the target has backups of a data directory. */
    static void checkForEvents(TargetLocation target, UUID ownId, UUID history) {
        MetaFile found = storeIn(target).orElse(null);
        if (found == null || found.storeId().equals(ownId)) {
            return;
        }
        // Only a file backup of a cluster node has the REPLICAS feature.
        if (found.storeId().equals(otherMethodsId(ownId))
                || found.features().contains(Features.REPLICAS)) {
            boolean isRestored = !history.equals(ownId);
            throw isRestored
                    ? restoredStoreError(target)
                    : mixedMethodsError(target, "--address", "--dir");
        }
    }

    private static UUID otherMethodsId(UUID storeId) {
        return MetaFile.storeIdOfEvents(storeId); // the mapping is its own inverse
    }

    private static Optional<MetaFile> storeIn(TargetLocation target) {
        try (BackupTarget backups = target.open()) {
            return backups.contents().readable().stream().findFirst().map(BackupManifest::store);
        } catch (IOException _) {
            return Optional.empty(); // a new target, or a problem that the backup reports
        }
    }

    private static Optional<UUID> clusterStoreId(StoreFiles store) {
        try {
            return Optional.ofNullable(Identity.read(store.device()).clusterId())
                    .map(MetaFile::storeIdOfCluster);
        } catch (IOException _) {
            return Optional.empty(); // not a node of a cluster
        }
    }

    /** The id of a restored store does not reveal the method of the backups in the target. */
    private static CommandFailedException restoredStoreError(TargetLocation target) {
        return new CommandFailedException(
                "the store was restored, and cannot continue the backups in "
                        + target
                        + ": use a new target or, if they predate the restore,"
                        + " move these backups away");
    }

    private static CommandFailedException mixedMethodsError(
            TargetLocation target, String used, String other) {
        return new CommandFailedException(
                ("cannot add a backup with %s to %s, which contains backups made with %s: use a"
                                + " separate target for each method")
                        .formatted(used, target, other));
    }
}
