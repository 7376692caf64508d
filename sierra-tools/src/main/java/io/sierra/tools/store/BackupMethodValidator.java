package io.sierra.tools.store;

import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.BackupTargetLocation;
import io.sierra.cluster.membership.NodeIdentity;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.HistoryIdFile;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.tools.CommandFailedException;
import java.io.IOException;
import java.util.Optional;
import java.util.UUID;

/**
 * Rejects, with a clear error, an attempt to mix backups made from files ({@code --dir}) and over
 * the network ({@code --address}) in one backup location. The two methods use different store ids,
 * so the error would otherwise claim only that the location belongs to another store.
 */
final class BackupMethodValidator {
    private BackupMethodValidator() {}

    /** Rejects a backup with {@code --dir} if the target has this store's network backups. */
    static void checkForFiles(BackupTargetLocation target, StoreFiles store) throws IOException {
        UUID ownId = store.metadata().storeId();
        Optional<UUID> found = storeIn(target).map(StoreMetadata::storeId);
        if (found.isEmpty() || found.get().equals(ownId)) {
            return;
        }

        if (found.get().equals(otherMethodsId(ownId))
                || found.equals(clusterStoreId(store).map(BackupMethodValidator::otherMethodsId))) {
            boolean isRestored = HistoryIdFile.HISTORY.read(store.device()).isPresent();
            throw isRestored
                    ? restoredStoreError(target)
                    : mixedMethodsError(target, "--dir", "--address");
        }
    }

    /** Rejects a backup with {@code --address} if the target has backups of a data directory. */
    static void checkForEvents(BackupTargetLocation target, UUID ownId, UUID history) {
        StoreMetadata found = storeIn(target).orElse(null);
        if (found == null || found.storeId().equals(ownId)) {
            return;
        }
        // Only a file backup of a cluster node has the REPLICAS feature.
        if (found.storeId().equals(otherMethodsId(ownId))
                || found.features().contains(FormatFeatures.REPLICAS)) {
            boolean isRestored = !history.equals(ownId);
            throw isRestored
                    ? restoredStoreError(target)
                    : mixedMethodsError(target, "--address", "--dir");
        }
    }

    private static UUID otherMethodsId(UUID storeId) {
        return StoreMetadata.storeIdOfLogicalCopy(storeId); // the mapping is its own inverse
    }

    private static Optional<StoreMetadata> storeIn(BackupTargetLocation target) {
        try (BackupTarget backups = target.open()) {
            return backups.readContents().readable().stream()
                    .findFirst()
                    .map(BackupManifest::store);
        } catch (IOException _) {
            return Optional.empty(); // a new target, or a problem that the backup reports
        }
    }

    private static Optional<UUID> clusterStoreId(StoreFiles store) {
        try {
            return Optional.ofNullable(NodeIdentity.read(store.device()).clusterId())
                    .map(StoreMetadata::storeIdOfCluster);
        } catch (IOException _) {
            return Optional.empty(); // not a node of a cluster
        }
    }

    /** The id of a restored store does not reveal the method of the backups in the target. */
    private static CommandFailedException restoredStoreError(BackupTargetLocation target) {
        return new CommandFailedException(
                "the store was restored, and cannot continue the backups in "
                        + target
                        + ": use a new target or, if they predate the restore,"
                        + " move these backups away");
    }

    private static CommandFailedException mixedMethodsError(
            BackupTargetLocation target, String used, String other) {
        return new CommandFailedException(
                ("cannot add a backup with %s to %s, which contains backups made with %s: use a"
                                + " separate target for each method")
                        .formatted(used, target, other));
    }
}
