package io.sierra.storage.backup;

import io.sierra.protocol.internal.Internal;
import io.sierra.storage.backup.internal.ObjectStore;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** Selects, lists and verifies the times to which a target can be restored. */
@Internal
public final class RecoveryPoints {
    private final BackupTarget target;
    private final DeltaLog log;

    public RecoveryPoints(BackupTarget target) {
        this.target = target;
        this.log = new DeltaLog(target.objects());
    }

    /**
     * Returns the backup that a restore to a time starts from; without a time, the newest backup.
     */
    public BackupManifest startOf(Optional<Instant> time) throws IOException {
        long until = time.map(Instant::toEpochMilli).orElse(Long.MAX_VALUE);
        for (String id : target.baseIds().reversed()) {
            if (BackupId.millisOf(id) <= until) {
                return target.manifest(Optional.of(id));
            }
        }
        if (time.isEmpty()) {
            return target.manifest(Optional.empty());
        }
        for (String id : target.ids().reversed()) {
            if (BackupId.millisOf(id) <= until) {
                BackupManifest backup = target.manifest(Optional.of(id));
                if (!Instant.parse(backup.finishedAt()).isAfter(time.get())) {
                    return backup;
                }
            }
        }
        throw new IOException(
                "%s has no recovery point at or before %s: 'sierradb backup --list' shows its backups"
                        .formatted(target.device().describe(""), time.get()));
    }

    /** Describes the range of the recovery points, unless the target has no deltas. */
    public Optional<String> range() throws IOException {
        List<String> bases = target.baseIds();
        if (bases.isEmpty()) {
            return Optional.empty();
        }
        long newest =
                log.newestOf(
                                log.numbersAfter(BackupId.deltaOf(bases.getLast())),
                                DeltaHeader::continuesChain)
                        .map(DeltaHeader::millis)
                        .orElse(BackupId.millisOf(bases.getLast()));
        return Optional.of(
                "recovery points from %s to %s"
                        .formatted(
                                Instant.ofEpochMilli(BackupId.millisOf(bases.getFirst())),
                                Instant.ofEpochMilli(newest)));
    }

    /** Reads all deltas, and returns the first problem after each base. */
    public List<String> verify() throws IOException {
        List<String> problems = new ArrayList<>();
        List<String> bases = target.baseIds();
        for (int i = 0; i < bases.size(); i++) {
            long until =
                    i + 1 < bases.size() ? BackupId.millisOf(bases.get(i + 1)) : Long.MAX_VALUE;
            try {
                new DeltaChain(log, bases.get(i), BackupSink.DISCARD)
                        .replay(until, BackupSink.DISCARD, _ -> {});
            } catch (DamagedTargetException e) {
                if (target.baseIds().contains(bases.get(i))) { // not pruned in the meantime
                    problems.add(String.valueOf(e.getMessage()));
                }
            }
        }
        return problems;
    }

    /** Estimates the size of the deltas between a backup and the next base. */
    long bytesAfter(BackupManifest backup) throws IOException {
        long end = nextBase(backup.id(), target.baseIds()).orElse(Long.MAX_VALUE);
        return log.objectsBetween(BackupId.deltaOf(backup.id()), end).stream()
                .mapToLong(ObjectStore.Entry::size)
                .sum();
    }

    private static Optional<Long> nextBase(String id, List<String> ids) {
        return ids.stream()
                .filter(other -> BackupId.isBase(other) && other.compareTo(id) > 0)
                .findFirst()
                .map(BackupId::deltaOf);
    }

    /** Appends the deltas up to a time to the segments of a base, and returns the new manifest. */
    BackupManifest extend(
            BackupTarget restored, BackupManifest base, long untilMillis, LongConsumer bytesRead)
            throws IOException {
        DeltaChain chain = null;
        try (BackupWriter writer =
                BackupWriter.continuing(restored, base, System.currentTimeMillis())) {
            chain = new DeltaChain(log, base.id(), writer);
            chain.replay(untilMillis, writer, bytesRead);
            return writer.finish(chain.last()).manifest();
        } catch (DamagedTargetException e) {
            long reached = chain == null ? BackupId.millisOf(base.id()) : chain.last().millis();
            throw new IOException(
                    "%s: restore the last recovery point before that file with --to-time %s"
                            .formatted(e.getMessage(), Instant.ofEpochMilli(reached)),
                    e);
        }
    }

    /** Replays the deltas after a backup, unless the next of the given backups includes them. */
    void scanUnfolded(String id, List<String> ids, BackupSink sink, Consumer<String> problems)
            throws IOException {
        if (!BackupId.isBase(id)) {
            return;
        }
        Optional<Long> next = nextBase(id, ids);
        if (next.isEmpty()
                || log.headerIfIntact(next.get()).filter(DeltaHeader::continuesChain).isEmpty()) {
            try (DeltaCursor cursor = new DeltaCursor(log, BackupId.deltaOf(id) + 1)) {
                cursor.salvageChain(next.orElse(Long.MAX_VALUE), sink, problems);
            }
        }
    }
}
