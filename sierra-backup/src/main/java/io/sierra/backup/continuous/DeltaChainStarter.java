package io.sierra.backup.continuous;

import io.sierra.backup.Backup;
import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupPruner;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.BackupWriter;
import io.sierra.backup.DeltaHeader;
import io.sierra.backup.DeltaLog;
import io.sierra.backup.EventBackup;
import io.sierra.backup.UndoneErasureTracker;
import io.sierra.backup.targets.BackupId;
import io.sierra.storage.meta.StoreMetadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongSupplier;

/**
 * Starts or restarts a continuous backup by reading a full backup (a <i>base</i>) from the server,
 * which a new chain of incremental changes (<i>deltas</i>) then follows. This is needed in a new
 * backup target, after corruption, and when a different store starts writing to the target.
 *
 * <p>A fence entry ends the previous chain before the base's end position is chosen, so each point
 * in time belongs to one chain.
 */
final class DeltaChainStarter {
    private final BackupTarget target;
    private final DeltaLog log;
    private final UUID history;
    private final InstantSource clock;

    DeltaChainStarter(BackupTarget target, DeltaLog log, UUID history, InstantSource clock) {
        this.target = target;
        this.log = log;
        this.history = history;
        this.clock = clock;
    }

    /** Throws unless the log, or without a log the store id, assigns the target to this store. */
    void requireOwnership(UUID storeId) throws IOException {
        Optional<DeltaHeader> newest =
                target.baseIds().isEmpty()
                        ? Optional.empty()
                        : log.newestAfter(baseNumber() - 1, _ -> true);
        if (newest.isPresent()
                ? !newest.get().history().equals(history)
                : !target.storeId().orElse(storeId).equals(storeId)) {
            throw target.otherStoreError();
        }
    }

    private long baseNumber() throws IOException {
        List<String> bases = target.baseIds();
        return bases.isEmpty() ? 0 : BackupId.deltaOf(bases.getLast());
    }

    /** Writes everything but the manifest. The target must be locked. */
    Backup.Result start(
            StoreMetadata store,
            EventBackup.Source source,
            LongSupplier witness,
            boolean takesOver,
            boolean rereads,
            BackupListener listener)
            throws IOException {
        BackupManifest previous = EventBackup.previous(target);
        if (previous != null && previous.store().partitionCount() != store.partitionCount()) {
            throw new UnsupportedOperationException(
                    "the store has %d partitions, but its backups have %d: use a new target"
                            .formatted(store.partitionCount(), previous.store().partitionCount()));
        }
        StoreMetadata layout =
                EventBackup.inLayoutOf(previous, store, target.storeId().orElseThrow());
        boolean reusesFiles = !takesOver && previous != null && isOfThisHistory(previous.id());
        DeltaHeader fence = fence(witness.getAsLong(), listener);
        EventBackup copier = new EventBackup(layout, source, target, listener, clock);
        try (BackupWriter writer = new BackupWriter(target, layout, clock.millis(), listener);
                DeltaWriter checkpoint = new DeltaWriter(log, fence, writer, listener)) {
            EventBackup.Cut cut =
                    copier.copyAfter(
                            reusesFiles ? previous : null,
                            rereads,
                            Objects.requireNonNull(copier.cutAgain()),
                            writer);
            if (previous != null && reusesFiles && !rereads && !copier.lagging().isEmpty()) {
                copier.keepErasuresAfter(previous, writer);
            }
            checkpoint.addCheckpoint(store.partitionCount());
            DeltaHeader start =
                    checkpoint.commit(
                            DeltaHeader.Kind.START,
                            Math.max(
                                    fence.millis(),
                                    log.plausibleTime(
                                            copier.cutMillis(),
                                            fence.millis(),
                                            witness.getAsLong(),
                                            fence.number(),
                                            listener)),
                            copier.requiredSettings(),
                            cut.isOfOneInstant(),
                            copier.lagging());
            if (start == null) {
                throw new IOException("another backup has started a new base");
            }
            Backup.Result base = writer.finish(start);
            if (previous != null
                    && (!reusesFiles
                            || rereads
                            || !BackupId.isBase(previous.id())
                            || UndoneErasureTracker.isUnchecked(target))) {
                UndoneErasureTracker.recordAndReport(
                        target, base.manifest(), history, start.lagging(), listener);
            }
            return base;
        } catch (IOException | RuntimeException e) {
            new BackupPruner(target).removeUnreferencedFiles();
            throw e;
        }
    }

    /** Returns false after an interrupted takeover. */
    private boolean isOfThisHistory(String backupId) throws IOException {
        return !BackupId.isBase(backupId)
                || log.headerIfIntact(BackupId.deltaOf(backupId))
                        .map(DeltaHeader::history)
                        .orElse(history)
                        .equals(history);
    }

    private DeltaHeader fence(long witnessMillis, BackupListener listener) throws IOException {
        long last = baseNumber();
        long now =
                log.plausibleTime(
                        clock.millis(), /* previousMillis= */ 0, witnessMillis, last, listener);
        long millis = BackupId.millisOf(target.nextId(Instant.ofEpochMilli(now)));
        while (true) {
            long known = last;
            last = log.lastNumberFrom(known);
            millis =
                    Math.max(
                            millis,
                            log.newestAfter(known, _ -> true).map(DeltaHeader::millis).orElse(0L)
                                    + 1);
            DeltaHeader fence = DeltaHeader.fence(last + 1, millis, history);
            if (log.create(fence, ByteBuffer.allocate(0))) {
                return fence;
            }
        }
    }
}
