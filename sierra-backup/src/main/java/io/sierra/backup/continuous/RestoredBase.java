package io.sierra.backup.continuous;

import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupPositions;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.DeltaChain;
import io.sierra.backup.DeltaHeader;
import io.sierra.backup.DeltaLog;
import io.sierra.backup.targets.BackupId;
import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.storage.meta.RestoreOrigin;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The base from which a store was restored. The store's takeover reuses the files of this base, and
 * so reads only the later events.
 *
 * @param heads the last event of each partition in the base
 */
record RestoredBase(RestoreOrigin.Chain origin, BackupManifest manifest, BackupPositions heads) {
    /** Returns empty if the base is pruned or corrupt, or if any store has taken over since. */
    static Optional<RestoredBase> find(
            BackupTarget target, DeltaLog log, RestoreOrigin.Chain origin) throws IOException {
        List<String> bases = target.baseIds();
        if (!bases.contains(origin.baseId())) {
            return Optional.empty();
        }
        for (String id : bases.subList(bases.indexOf(origin.baseId()), bases.size())) {
            if (!log.headerIfIntact(BackupId.deltaOf(id))
                    .map(DeltaHeader::history)
                    .equals(Optional.of(origin.history()))) {
                return Optional.empty();
            }
        }
        for (BackupManifest base : target.contents().readable()) {
            if (base.id().equals(origin.baseId()) && !base.lags()) {
                return withHeads(origin, base, log);
            }
        }
        return Optional.empty();
    }

    private static Optional<RestoredBase> withHeads(
            RestoreOrigin.Chain origin, BackupManifest base, DeltaLog log) throws IOException {
        BackupPositions heads = new BackupPositions(base);
        try {
            var _ = new DeltaChain(log, base.id(), heads);
        } catch (CorruptBackupTargetException _) {
            return Optional.empty();
        }
        return Optional.of(new RestoredBase(origin, base, heads));
    }
}
