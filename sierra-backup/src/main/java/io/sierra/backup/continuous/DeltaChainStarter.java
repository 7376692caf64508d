package io.sierra.backup.continuous;

import io.sierra.backup.Backup;
import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupPositions;
import io.sierra.backup.BackupPruner;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.BackupWriter;
import io.sierra.backup.DeltaHeader;
import io.sierra.backup.DeltaLog;
import io.sierra.backup.DeltasSinceRestore;
import io.sierra.backup.DivergedStoreException;
import io.sierra.backup.EventBackup;
import io.sierra.backup.LostEventsInBackupException;
import io.sierra.backup.UndoneErasureTracker;
import io.sierra.backup.targets.BackupId;
import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.CorruptSegmentException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Starts or restarts a continuous backup by reading a full backup (a <i>base</i>) from the server,
 * which a new chain of incremental changes (<i>deltas</i>) then follows. This is needed in a new
 * backup target, after corruption, and when a different store starts writing to the target.
 *
 * <p>A fence entry ends the previous chain before the base's end position is chosen, so each point
 * in time belongs to one chain.
 */
record DeltaChainStarter(BackupTarget target, DeltaLog log, UUID history, InstantSource clock) {

    /** Throws unless the log, or without a log the store id, assigns the target to this store. */
    void requireOwnership(UUID storeId) throws IOException {
        Optional<DeltaHeader> newest =
                target.baseIds().isEmpty()
                        ? Optional.empty()
                        : log.findNewestAfter(baseNumber() - 1, _ -> true);
        if (newest.isPresent()
                ? !newest.get().history().equals(history)
                : !target.storeId().orElse(storeId).equals(storeId)) {
            throw target.ownedByOtherStoreError();
        }
    }

    private long baseNumber() throws IOException {
        List<String> bases = target.baseIds();
        return bases.isEmpty() ? 0 : BackupId.deltaNumberOf(bases.getLast());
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
        BackupManifest previous = EventBackup.newestIntactBackup(target);
        if (previous != null && previous.store().partitionCount() != store.partitionCount()) {
            throw new UnsupportedOperationException(
                    "the store has %d partitions, but its backups have %d: use a new target"
                            .formatted(store.partitionCount(), previous.store().partitionCount()));
        }
        StoreMetadata layout =
                EventBackup.metadataWithLayoutOf(previous, store, target.storeId().orElseThrow());
        boolean isOwn = previous != null && isOfThisHistory(previous.id());
        Optional<RestoredBase> restored =
                isOwn || rereads || source.restoreOrigin().isEmpty()
                        ? Optional.empty()
                        : RestoredBase.find(target, log, source.restoreOrigin().get());
        BaseReader reader = new BaseReader(layout, source, witness, listener);
        try {
            Optional<Backup.Result> extended =
                    restored.isPresent() ? reader.tryToExtend(restored.get()) : Optional.empty();
            if (extended.isPresent()) {
                return extended.get();
            }
            boolean reusesFiles = isOwn && !takesOver;
            Backup.Result base =
                    reader.read(reusesFiles ? previous : null, /* heads= */ null, rereads);
            if (previous != null
                    && (!reusesFiles
                            || rereads
                            || !BackupId.isBase(previous.id())
                            || UndoneErasureTracker.needsRecheck(target))) {
                reader.searchUndoneErasures(base);
            }
            return base;
        } catch (IOException | RuntimeException e) {
            new BackupPruner(target).removeUnreferencedFiles();
            throw e;
        }
    }

    /** Reads a base. Each attempt writes its own fence, because a failed one may have used it. */
    private final class BaseReader {
        private final StoreMetadata layout;
        private final EventBackup.Source source;
        private final LongSupplier witness;
        private final BackupListener listener;
        private Set<Integer> lagging = Set.of();

        BaseReader(
                StoreMetadata layout,
                EventBackup.Source source,
                LongSupplier witness,
                BackupListener listener) {
            this.layout = layout;
            this.source = source;
            this.witness = witness;
            this.listener = listener;
        }

        /**
         * Checks only the lengths of the files that stay, whose checksums the continuous backup
         * verifies later. Returns empty if the store does not continue the base.
         */
        Optional<Backup.Result> tryToExtend(RestoredBase restored) throws IOException {
            target.setChecksumFilter(restored.lastSegments()::contains);
            Backup.Result base;
            try {
                base = read(restored.manifest(), restored.heads(), /* rereads= */ false);
                restored.verifyRewrittenFiles(target, base.manifest());
            } catch (DivergedStoreException
                    | CorruptBackupTargetException
                    | CorruptSegmentException
                    | LostEventsInBackupException e) {
                listener.onFileNotReused(String.valueOf(e.getMessage()));
                return Optional.empty();
            }
            if (!lagging.isEmpty()
                    || UndoneErasureTracker.needsRecheck(target)
                    || DeltasSinceRestore.read(log, restored.origin()).mayErase()) {
                searchUndoneErasures(base);
            }
            return Optional.of(base);
        }

        /**
         * Writes a fence, reads the events, and writes the entry with which the base ends.
         *
         * @param reused the backup whose intact files the base shares, or null
         * @param heads the last events of that backup, or null if they are unknown
         */
        Backup.Result read(
                @Nullable BackupManifest reused, @Nullable BackupPositions heads, boolean rereads)
                throws IOException {
            DeltaHeader fence = fence(witness.getAsLong(), listener);
            EventBackup copier = new EventBackup(layout, source, target, listener, clock);
            try (BackupWriter writer = new BackupWriter(target, layout, clock.millis(), listener);
                    DeltaWriter checkpoint = new DeltaWriter(log, fence, writer, listener)) {
                if (heads != null) {
                    writer.copyLastEventsFrom(heads);
                }
                EventBackup.Cut cut =
                        copier.copyIncrementally(
                                reused,
                                rereads,
                                Objects.requireNonNull(copier.takeNewCut()),
                                writer);
                if (reused != null && !rereads && !copier.laggingPartitions().isEmpty()) {
                    copier.applyErasuresAfter(reused, writer);
                }
                checkpoint.addCheckpoint(layout.partitionCount());
                DeltaHeader start =
                        checkpoint.commit(
                                DeltaHeader.Kind.START,
                                timeOf(copier, fence),
                                copier.requiredStoreMetadata(),
                                cut.isOfOneInstant(),
                                copier.laggingPartitions());
                if (start == null) {
                    throw new IOException("another backup has started a new base");
                }
                lagging = start.lagging();
                return writer.finish(start);
            }
        }

        private long timeOf(EventBackup copier, DeltaHeader fence) throws IOException {
            return Math.max(
                    fence.millis(),
                    log.nextTimestampMillis(
                            copier.lastCutTimeMillis(),
                            fence.millis(),
                            witness.getAsLong(),
                            fence.number(),
                            listener));
        }

        void searchUndoneErasures(Backup.Result base) throws IOException {
            UndoneErasureTracker.recordAndReport(
                    target, base.manifest(), history, lagging, listener);
        }
    }

    /** Returns false after an interrupted takeover. */
    private boolean isOfThisHistory(String backupId) throws IOException {
        return !BackupId.isBase(backupId)
                || log.headerIfIntact(BackupId.deltaNumberOf(backupId))
                        .map(DeltaHeader::history)
                        .orElse(history)
                        .equals(history);
    }

    private DeltaHeader fence(long witnessMillis, BackupListener listener) throws IOException {
        long last = baseNumber();
        long now =
                log.nextTimestampMillis(
                        clock.millis(), /* previousMillis= */ 0, witnessMillis, last, listener);
        long millis = BackupId.millisOf(target.nextId(Instant.ofEpochMilli(now)));
        while (true) {
            long known = last;
            last = log.findLastNumber(known);
            Optional<DeltaHeader> newest = log.findNewestAfter(known, _ -> true);
            millis = Math.max(millis, newest.map(DeltaHeader::millis).orElse(0L) + 1);
            DeltaHeader fence = DeltaHeader.newFence(last + 1, millis, history);
            if (log.tryCreate(fence, ByteBuffer.allocate(0))) {
                return fence;
            }
        }
    }
}
