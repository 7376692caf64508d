package io.sierra.backup;

import static io.sierra.backup.BackupTarget.MANIFESTS;

import io.sierra.storage.io.CorruptFileException;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.StoreLineage;
import io.sierra.storage.meta.StoreLineageFile;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Records in a backup target which store has made its backups. The target's store id reveals the
 * first store, and a delta reveals its own. For any other {@link StoreLineage}, the file {@code
 * manifests/ID.lineage} applies to backup ID and the following ones. It is never pruned.
 */
public record BackupLineage(BackupTarget target) {
    private static final String SUFFIX = ".lineage";

    /** Records the lineage from a backup on. Call before the backup's manifest is written. */
    public void record(String backupId, StoreLineage lineage) throws IOException {
        Optional<StoreLineage> known = recordedFor(backupId);
        if (known.isEmpty()) {
            known = target.storeId().map(BackupLineage::rootOf);
        }
        if (!known.equals(Optional.of(lineage))) {
            StoreLineageFile.write(target.device(), pathOf(backupId), lineage);
        }
    }

    /** Records the lineage that a server has reported, if any. */
    public void record(String backupId, Optional<StoreLineage> reported) throws IOException {
        if (reported.isPresent()) {
            record(backupId, reported.get());
        }
    }

    /**
     * Returns the lineage of the store that made a backup, as far as the target reveals it.
     *
     * @param lastDelta the delta with which the backup ends, if it is a base
     */
    public StoreLineage of(BackupManifest backup, Optional<DeltaHeader> lastDelta)
            throws IOException {
        Optional<StoreLineage> recorded = recordedFor(backup.id());
        if (recorded.isEmpty() && backup.store().features().contains(FormatFeatures.REPLICAS)) {
            // A release before 0.12.0 has copied a node's files, which do not name the cluster.
            recorded = firstIntact(paths());
        }
        StoreLineage lineage = recorded.orElse(rootOf(backup.storeId()));
        return lastDelta
                .map(delta -> lineage.leadingTo(StoreLineage.idOfHistory(delta.history())))
                .orElse(lineage);
    }

    private static StoreLineage rootOf(UUID storeId) {
        return StoreLineage.of(StoreLineage.idOfHistory(storeId));
    }

    private Optional<StoreLineage> recordedFor(String backupId) throws IOException {
        return firstIntact(
                paths().reversed().stream()
                        .filter(path -> path.compareTo(pathOf(backupId)) <= 0)
                        .toList());
    }

    private Optional<StoreLineage> firstIntact(List<String> paths) throws IOException {
        for (String path : paths) {
            try {
                return Optional.of(StoreLineageFile.read(target.device(), path));
            } catch (CorruptFileException _) {
                // The other files describe related stores.
            }
        }
        return Optional.empty();
    }

    /** Returns the paths of the files, oldest first. */
    private List<String> paths() throws IOException {
        return target.device().list(MANIFESTS).stream()
                .filter(name -> name.endsWith(SUFFIX))
                .map(name -> MANIFESTS + "/" + name)
                .sorted()
                .toList();
    }

    private static String pathOf(String backupId) {
        return MANIFESTS + "/" + backupId + SUFFIX;
    }
}
