package io.sierra.backup.continuous;

import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupPositions;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.DeltaChain;
import io.sierra.backup.DeltaHeader;
import io.sierra.backup.DeltaLog;
import io.sierra.backup.targets.BackupId;
import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.storage.meta.RestoreOrigin;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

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
            if (!log.headerIfIntact(BackupId.deltaNumberOf(id))
                    .map(DeltaHeader::history)
                    .equals(Optional.of(origin.history()))) {
                return Optional.empty();
            }
        }
        for (BackupManifest base : target.readContents().readable()) {
            if (base.id().equals(origin.baseId()) && !base.hasLaggingPartitions()) {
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

    /** Returns the last segment of each bucket, which the next base extends. */
    Set<SegmentCopy> lastSegments() {
        Map<Integer, SegmentCopy> byBucket = new HashMap<>();
        manifest.segments().forEach(copy -> byBucket.put(copy.bucketId(), copy));
        return Set.copyOf(byBucket.values());
    }

    /**
     * Verifies the files that the next base has rewritten, because their new checksums would hide
     * corruption.
     */
    void verifyRewrittenFiles(BackupTarget target, BackupManifest next) throws IOException {
        Set<SegmentCopy> shared = Set.copyOf(next.segments());
        Set<SegmentCopy> verified = lastSegments();
        target.setChecksumFilter(_ -> true);
        for (SegmentCopy copy : manifest.segments()) {
            if (!shared.contains(copy) && !verified.contains(copy)) {
                Optional<String> problem = target.verifyCopy(copy);
                if (problem.isPresent()) {
                    throw new CorruptBackupTargetException(problem.get());
                }
            }
        }
    }
}
