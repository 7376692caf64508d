package io.sierra.backup.restore;

import io.sierra.backup.BackupLineage;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.DeltaHeader;
import io.sierra.backup.RecoveryPoints;
import io.sierra.backup.targets.BackupId;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.RestoreOrigin;
import io.sierra.storage.meta.RestoreState;
import io.sierra.storage.meta.RestoreStateFile;
import io.sierra.storage.meta.StoreLineage;
import io.sierra.storage.meta.StoreLineageFile;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Writes the {@link RestoreState} and the {@link StoreLineage} of a restored store. */
final class RestoreOriginRecorder {
    private final RecoveryPoints points;
    private final String baseId;
    private final StoreLineage parent;
    private final Optional<DeltaHeader> newestDelta;

    /** Call before the restore reads any delta, because the backup may still be adding deltas. */
    RestoreOriginRecorder(BackupTarget source, BackupManifest base) throws IOException {
        this.points = new RecoveryPoints(source);
        this.baseId = base.id();
        this.parent = new BackupLineage(source).of(base);
        this.newestDelta = BackupId.isBase(baseId) ? points.newestDelta() : Optional.empty();
    }

    /** Returns true if the restore has reached the newest point of a continuous backup. */
    boolean isNewest(BackupManifest restored) {
        return newestDelta.filter(delta -> delta.millis() <= millisOf(restored)).isPresent();
    }

    /**
     * Writes the files.
     *
     * @param isComplete true if the store has all events of the base, and all later erasures
     */
    void write(Device device, BackupManifest restored, boolean isComplete, boolean holdsDeadlines)
            throws IOException {
        StoreLineageFile.fork(device, parent);
        RestoreOrigin origin =
                new RestoreOrigin(
                        System.currentTimeMillis(),
                        millisOf(restored),
                        isComplete ? chain() : null);
        new RestoreStateFile(device).update(_ -> RestoreState.of(origin, holdsDeadlines));
    }

    /** Returns null if another store has taken over since the base. */
    private RestoreOrigin.@Nullable Chain chain() throws IOException {
        Optional<DeltaHeader> first = points.lastDeltaOfBase(baseId);
        return newestDelta
                .filter(last -> first.isPresent() && first.get().history().equals(last.history()))
                .map(last -> new RestoreOrigin.Chain(last.history(), baseId, last.number()))
                .orElse(null);
    }

    private static long millisOf(BackupManifest restored) {
        return Instant.parse(restored.finishedAt()).toEpochMilli();
    }
}
