package io.sierra.backup.restore;

import io.sierra.backup.BackupLineage;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.DeadlineHolds;
import io.sierra.backup.DeltaHeader;
import io.sierra.backup.RecoveryPoints;
import io.sierra.backup.targets.BackupId;
import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.RestoreOrigin;
import io.sierra.storage.meta.RestoreState;
import io.sierra.storage.meta.RestoreStateFile;
import io.sierra.storage.meta.StoreLineage;
import io.sierra.storage.meta.StoreLineageFile;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Writes the {@link RestoreState} and the {@link StoreLineage} of a restored store. */
final class RestoreOriginRecorder {
    private final RecoveryPoints points;
    private final String baseId;
    private final StoreLineage parent;
    private final Optional<DeltaHeader> newestDelta;

    /** The time before which the backed-up store held its deadlines, or 0; empty if unknown. */
    private final OptionalLong sourceHoldMillis;

    /** Call before the restore reads any delta, because the backup may still be adding deltas. */
    RestoreOriginRecorder(BackupTarget source, BackupManifest base) throws IOException {
        this.points = new RecoveryPoints(source);
        this.baseId = base.id();
        this.parent = new BackupLineage(source).of(base, points.lastDeltaOfBase(baseId));
        this.newestDelta = BackupId.isBase(baseId) ? points.newestDelta() : Optional.empty();
        this.sourceHoldMillis =
                newestDelta.isPresent() ? holdOf(source, newestDelta.get()) : OptionalLong.empty();
    }

    private static OptionalLong holdOf(BackupTarget source, DeltaHeader newest) throws IOException {
        try {
            return OptionalLong.of(new DeadlineHolds(source).cutoffMillisOf(newest.history()));
        } catch (CorruptBackupTargetException _) {
            return OptionalLong.empty();
        }
    }

    /** Decides on a store with deadlines. Discarded events may have canceled any of them. */
    HeldDeadlines heldDeadlines(BackupManifest restored, boolean isDrill) {
        if (isDrill || !isNewest(restored) || sourceHoldMillis.isEmpty()) {
            return HeldDeadlines.ALL;
        }
        return sourceHoldMillis.getAsLong() > 0 ? HeldDeadlines.INHERITED : HeldDeadlines.NONE;
    }

    /** Returns true if the restore has reached the newest point of a continuous backup. */
    private boolean isNewest(BackupManifest restored) {
        return newestDelta.filter(delta -> delta.millis() <= millisOf(restored)).isPresent();
    }

    /**
     * Writes the files.
     *
     * @param isComplete true if the store has all events of the base, and all later erasures
     */
    void write(Device device, BackupManifest restored, boolean isComplete, HeldDeadlines held)
            throws IOException {
        StoreLineageFile.fork(device, parent);
        RestoreOrigin origin =
                new RestoreOrigin(
                        System.currentTimeMillis(),
                        millisOf(restored),
                        isComplete ? chain() : null,
                        held == HeldDeadlines.INHERITED ? sourceHoldMillis.orElseThrow() : 0);
        new RestoreStateFile(device)
                .update(_ -> RestoreState.of(origin, held != HeldDeadlines.NONE));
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
