package io.sierra.backup.continuous;

import io.sierra.backup.Backup;
import io.sierra.backup.BackupLineage;
import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupPositions;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.BackupTargetLocation;
import io.sierra.backup.DeadlineHolds;
import io.sierra.backup.DeltaChain;
import io.sierra.backup.DeltaHeader;
import io.sierra.backup.DeltaLog;
import io.sierra.backup.DivergedStoreException;
import io.sierra.backup.EventBackup;
import io.sierra.backup.LostEventsInBackupException;
import io.sierra.backup.UndoneErasureTracker;
import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.backup.targets.IoFutures;
import io.sierra.storage.meta.StoreMetadata;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Backs up a running store continuously, for point-in-time recovery: each call to {@link
 * #backUpNewEvents} stores the new events in the backup target as a delta. The target holds all
 * state, so the process may be killed at any time, and several processes may back up the same
 * store. Not thread-safe.
 */
public final class ContinuousBackup {
    private static final long CHECK_INTERVAL_MILLIS = TimeUnit.HOURS.toMillis(1);
    private static final long RETRY_MILLIS = TimeUnit.MINUTES.toMillis(1);

    /** Long, because the first run verifies the checksums of the whole base. */
    private static final long MAX_RUN_MILLIS = TimeUnit.DAYS.toMillis(1);

    private final BackupTargetLocation location;

    /** An unlocked view, which holds no resources. */
    private final BackupTarget target;

    private final DeltaLog log;
    private final ContinuousBackupOptions options;
    private final InstantSource clock;
    private final BaseBackupMaintainer maintenance;
    private final long startMillis;
    private final long startNanos = System.nanoTime();

    /** Null if the end of the log must be read from the target. */
    private @Nullable Tail tail;

    private @Nullable FutureTask<Boolean> running;
    private long runningSinceMillis;
    private String corruptBase = "";

    /**
     * The readable part of the chain that was loaded last, which a new base must not contradict.
     */
    private @Nullable Tail loaded;

    private boolean mayTakeOver;
    private boolean hasSeenBackups;

    /** The state of the held deadlines that this object has last stored in the target. */
    private OptionalLong storedHold = OptionalLong.empty();

    /** True if the next base must not reuse the files of an earlier base. */
    private boolean rereads;

    /** How far the local clock was ahead at the last delta, which must not make folds due. */
    private long clockErrorMillis;

    private long nextMaintenanceMillis;
    private long failingSinceMillis = Long.MAX_VALUE;

    /**
     * The end of the log.
     *
     * @param isCompared true if the last events of all partitions were compared with the store
     */
    private record Tail(
            StoreMetadata store, DeltaChain chain, BackupPositions heads, boolean isCompared) {}

    /** A recovery point. Its time does not advance while the store is idle. */
    public record Point(Instant time, long events) {}

    /** Creates a backup that reports new and removed bases as lines of text, from any thread. */
    public ContinuousBackup(
            BackupTargetLocation location,
            ContinuousBackupOptions options,
            InstantSource clock,
            Consumer<String> report)
            throws IOException {
        this.location = location;
        this.target = location.openUnlocked();
        this.log = location.deltaLog();
        this.options = options;
        this.clock = clock;
        this.startMillis = clock.millis();
        this.maintenance = new BaseBackupMaintainer(location, options, clock, report);
        this.mayTakeOver = options.takesOver();
    }

    /**
     * Stores all events that were acknowledged before this call. May be repeated after a failure.
     *
     * @throws DivergedStoreException if the target belongs to another history
     * @throws UnsupportedOperationException if the target can never hold this backup
     */
    public Point backUpNewEvents(
            StoreMetadata store, UUID history, EventBackup.Source source, BackupListener listener)
            throws IOException {
        while (true) {
            List<String> knownBases = tail == null ? target.baseIds() : List.of();
            hasSeenBackups |= !knownBases.isEmpty();
            if (tail == null) {
                requireTarget();
            }
            boolean isReloaded = tail == null;
            try {
                Tail current = refresh(knownBases, listener);
                if (current != null) {
                    Point point = append(current, store, history, source, listener);
                    if (point != null) {
                        requireTarget(); // a write recreates a missing directory
                        mayTakeOver = false;
                        return point;
                    }
                } else if (isReloaded) {
                    if (!target.exists()) {
                        listener.onWarning(
                                "note: starting a new target in "
                                        + location
                                        + "; if you expected earlier backups there, check the"
                                        + " mount");
                    }
                    startChain(knownBases, store, history, source, listener);
                }
            } catch (LostEventsInBackupException e) {
                listener.onWarning(String.valueOf(e.getMessage()));
                corruptBase = newestBaseId();
                tail = null;
                rereads = true;
            } catch (DivergedStoreException e) {
                if (!mayTakeOver) {
                    throw e;
                }
                startChain(/* knownBases= */ null, store, history, source, listener);
                mayTakeOver = false;
            }
        }
    }

    /** Keeps a backup from starting over in the empty mount point of its target. */
    private void requireTarget() throws IOException {
        if (hasSeenBackups && !target.exists()) {
            throw new IOException(
                    location
                            + " has lost all its backups: mount the target again or, if you have"
                            + " deleted the backups, restart this command");
        }
    }

    /** Reads the entries that this object has not seen. Returns null if the chain has ended. */
    private @Nullable Tail refresh(List<String> bases, BackupListener listener) throws IOException {
        Tail current = tail;
        if (current != null) {
            DeltaHeader last = current.chain.lastDelta();
            boolean hasNext = log.exists(last.number() + 1);
            if (!log.contains(last)) {
                tail = null;
            }
            if (tail == null || !hasNext) {
                return tail;
            }
        } else if (bases.isEmpty()) {
            return null;
        }
        loaded = null;
        tail = null; // a failed replay leaves the heads inside a delta
        try {
            if (current == null) {
                BackupManifest base = target.newestBaseManifest();
                BackupPositions heads = new BackupPositions(base, target);
                current =
                        new Tail(
                                base.store(),
                                new DeltaChain(log, base.id(), heads),
                                heads,
                                /* isCompared= */ false);
                nextMaintenanceMillis = 0;
            }
            loaded = current;
            current.chain.replay(Long.MAX_VALUE, current.heads, _ -> {});
            if (!bases.isEmpty()) { // a fold may have failed before a restart
                noteFailureAt(current.chain.firstCheckpointMillis());
            }
            tail =
                    current.chain.isFenced()
                                    || (!bases.isEmpty() && bases.getLast().equals(corruptBase))
                            ? null
                            : current;
        } catch (CorruptBackupTargetException e) {
            if (!bases.isEmpty()) {
                listener.onFileNotReused(String.valueOf(e.getMessage()));
            }
        }
        return tail;
    }

    /** Writes a delta if the store has changed. Returns null if the caller must try again. */
    private @Nullable Point append(
            Tail current,
            StoreMetadata store,
            UUID history,
            EventBackup.Source source,
            BackupListener listener)
            throws IOException {
        DeltaChain chain = current.chain;
        if (!chain.lastDelta().history().equals(history)) {
            throw target.ownedByOtherStoreError();
        }
        BackupPositions heads = new BackupPositions(current.heads);
        EventBackup copier = new EventBackup(store, source, target, listener, clock);
        try (DeltaWriter writer = new DeltaWriter(log, chain.lastDelta(), heads, listener)) {
            EventBackup.Cut first = Objects.requireNonNull(copier.takeNewCut());
            target.requireBackupAfterLoss(source.lastAcceptedLossId(), chain.lastDelta().baseId());
            storeHold(history, source, /* mayRelease= */ false);
            EventBackup.Cut cut =
                    copier.copyAll(first, writer, /* skipsUnchanged= */ current.isCompared);
            DeltaHeader previous = chain.lastDelta();
            if (!copier.laggingPartitions().containsAll(previous.lagging())
                    && UndoneErasureTracker.needsRecheck(target)) {
                corruptBase = newestBaseId(); // only a new base is searched for undone erasures
                tail = null;
                return null;
            }
            if (writer.bytes() > 0 || !copier.laggingPartitions().equals(previous.lagging())) {
                long millis =
                        log.nextTimestampMillis(
                                copier.lastCutTimeMillis(),
                                previous.millis(),
                                witnessMillis(source),
                                previous.number(),
                                listener);
                clockErrorMillis = copier.lastCutTimeMillis() - millis;
                DeltaHeader delta =
                        writer.commit(
                                DeltaHeader.Kind.EVENTS,
                                Math.max(previous.millis() + 1, millis),
                                copier.requiredStoreMetadata(),
                                cut.isOfOneInstant(),
                                copier.laggingPartitions());
                if (delta == null) {
                    return null;
                }
                chain.advance(delta, writer.bytes());
            }
        }
        tail = new Tail(current.store, chain, heads, /* isCompared= */ true);
        storeHold(history, source, /* mayRelease= */ copier.laggingPartitions().isEmpty());
        if (chain.needsCheckpoint(
                options.mergeThresholdBytes(current.store), clock.millis() - clockErrorMillis)) {
            writeCheckpoint(tail);
        }
        return new Point(Instant.ofEpochMilli(chain.lastDelta().millis()), heads.eventCount());
    }

    /**
     * Updates the {@link DeadlineHolds}.
     *
     * @param mayRelease true if the target has all events of the source's last cut
     */
    private void storeHold(UUID history, EventBackup.Source source, boolean mayRelease)
            throws IOException {
        OptionalLong hold = source.deadlineHoldMillis();
        if (hold.isEmpty() || hold.equals(storedHold)) {
            return;
        }
        if (hold.getAsLong() > 0) {
            new DeadlineHolds(target).add(history, hold.getAsLong());
            storedHold = hold;
        } else if (mayRelease) {
            new DeadlineHolds(target).remove(history);
            storedHold = hold;
        }
    }

    /** Returns the earlier of the server's time and the local time without its jumps. */
    private long witnessMillis(EventBackup.Source source) {
        long steady = startMillis + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
        return Math.min(steady, source.serverTimeMillis().orElse(steady));
    }

    private void writeCheckpoint(Tail current) throws IOException {
        DeltaHeader last = current.chain.lastDelta();
        try (DeltaWriter writer = new DeltaWriter(log, last, current.heads, BackupListener.NONE)) {
            writer.addCheckpoint(current.store.partitionCount());
            nextMaintenanceMillis = 0;
            DeltaHeader checkpoint =
                    writer.commit(
                            DeltaHeader.Kind.CHECKPOINT,
                            last.millis(),
                            current.store,
                            last.isOfOneInstant(),
                            last.lagging());
            if (checkpoint != null) {
                current.chain.advance(checkpoint, writer.bytes());
            }
        }
    }

    /**
     * Reads a base from the server, unless another process has just added a base.
     *
     * @param knownBases the bases that cannot be continued, or null to take the target over
     */
    private void startChain(
            @Nullable List<String> knownBases,
            StoreMetadata store,
            UUID history,
            EventBackup.Source source,
            BackupListener listener)
            throws IOException {
        tail = null;
        if (knownBases != null) { // also before the lock, which a takeover holds for a long time
            new DeltaChainStarter(target, log, history, clock).requireOwnership(store.storeId());
        }
        try (BackupTarget locked =
                location.openOrCreate(target.storeId().orElse(store.storeId()))) {
            DeltaChainStarter starter = new DeltaChainStarter(locked, log, history, clock);
            if (knownBases != null) {
                starter.requireOwnership(store.storeId());
                if (!locked.baseIds().equals(knownBases)) {
                    return;
                }
                if (loaded != null && loaded.chain.lastDelta().history().equals(history)) {
                    new EventBackup(store, source, target, listener, clock)
                            .requireNotDiverged(loaded.heads);
                }
            }
            storedHold = OptionalLong.empty();
            storeHold(history, source, /* mayRelease= */ false);
            Optional<UUID> loss = source.lastAcceptedLossId();
            Backup.Result base =
                    starter.start(
                            store,
                            source,
                            () -> witnessMillis(source),
                            /* takesOver= */ knownBases == null,
                            rereads,
                            listener);
            new BackupLineage(locked).record(base.manifest().id(), source.lineage());
            maintenance.commit(locked, base);
            locked.markFirstBackupAfterLoss(loss, base.manifest().id());
            rereads = false;
        } catch (IOException e) {
            if (BackupTarget.isDiskFullMessage(e.getMessage())) {
                try {
                    maintenance.pruneForNewBase(); // maintain() needs a chain
                } catch (IOException failure) {
                    listener.onWarning("cannot prune the backups: " + failure.getMessage());
                }
            }
            throw e;
        }
    }

    /**
     * Starts to check, fold and prune the target if that is due, and collects the result of a
     * finished run.
     *
     * @return false if the target is damaged, which the next {@link #backUpNewEvents} repairs with
     *     a new base
     * @throws IOException if a run has failed; a later call repeats the run
     */
    public boolean runMaintenance(Executor executor, BackupListener listener) throws IOException {
        if (running == null && tail != null && clock.millis() >= nextMaintenanceMillis) {
            DeltaHeader checkpoint = tail.chain.lastCheckpoint();
            DeltaHeader last = tail.chain.lastDelta();
            nextMaintenanceMillis = clock.millis() + CHECK_INTERVAL_MILLIS;
            runningSinceMillis = clock.millis();
            running =
                    new FutureTask<>(() -> {
                        maintenance.run(checkpoint, last);
                        return true;
                    });
            executor.execute(running);
        }
        Future<Boolean> run = running;
        if (run == null || !run.isDone()) {
            return true;
        }
        running = null;
        try {
            var _ = IoFutures.await(run);
            failingSinceMillis = Long.MAX_VALUE;
            return true;
        } catch (IOException e) {
            noteFailureAt(clock.millis());
            nextMaintenanceMillis = clock.millis() + RETRY_MILLIS;
            if (!(e instanceof CorruptBackupTargetException)) {
                throw e;
            }
            listener.onFileNotReused(String.valueOf(e.getMessage()));
            corruptBase = newestBaseId();
            tail = null;
            return false;
        }
    }

    private String newestBaseId() throws IOException {
        return target.baseIds().stream().max(Comparator.naturalOrder()).orElse("");
    }

    private void noteFailureAt(long millis) {
        failingSinceMillis = Math.min(failingSinceMillis, millis);
    }

    /** Returns true if checks, folds or pruning have been failing for an hour, or hang. */
    public boolean isMaintenanceOverdue() {
        return failingSinceMillis <= clock.millis() - CHECK_INTERVAL_MILLIS
                || (running != null && runningSinceMillis <= clock.millis() - MAX_RUN_MILLIS);
    }
}
