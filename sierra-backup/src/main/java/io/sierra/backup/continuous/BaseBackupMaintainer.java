package io.sierra.backup.continuous;

import io.sierra.backup.Backup;
import io.sierra.backup.BackupEventCounter;
import io.sierra.backup.BackupEventSink;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupPruner;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.BackupTargetLocation;
import io.sierra.backup.BackupWriter;
import io.sierra.backup.DeltaChain;
import io.sierra.backup.DeltaCursor;
import io.sierra.backup.DeltaHeader;
import io.sierra.backup.DeltaListing;
import io.sierra.backup.DeltaLog;
import io.sierra.backup.ManifestCache;
import io.sierra.backup.RecoveryPoints;
import io.sierra.backup.targets.BackupId;
import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.storage.segment.CorruptSegmentException;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Does the background work of a continuous backup: verifies its files, merges (<i>folds</i>) the
 * accumulated deltas into a new full backup, the <i>base</i>, and prunes what is older than the
 * retention period. Another thread adds deltas meanwhile.
 */
final class BaseBackupMaintainer {
    /** The number of days in which each file's checksum is verified once. */
    private static final int SCRUB_DAYS = 30;

    private final BackupTargetLocation location;
    private final DeltaLog log;
    private final ContinuousBackupOptions options;
    private final InstantSource clock;
    private final Consumer<String> report;
    private final ManifestCache manifests = new ManifestCache();

    /** The day of the last verification of checksums, or -1 before the first. */
    private long scrubbedDay = -1;

    private boolean isLagging;

    /** Null before the first check, which follows a replay of the whole chain. */
    private @Nullable DeltaListing checked;

    BaseBackupMaintainer(
            BackupTargetLocation location,
            ContinuousBackupOptions options,
            InstantSource clock,
            Consumer<String> report) {
        this.location = location;
        this.log = location.deltaLog();
        this.options = options;
        this.clock = clock;
        this.report = report;
    }

    /**
     * Does the work that is due, and writes nothing otherwise.
     *
     * @throws CorruptBackupTargetException if a restore up to {@code last} would fail
     */
    void run(DeltaHeader checkpoint, DeltaHeader last) throws IOException {
        isLagging = !last.lagging().isEmpty();
        try {
            checkFoldAndPrune(checkpoint, last);
        } catch (IOException e) {
            if (!BackupTarget.isDiskFullMessage(e.getMessage()) || !pruneFull(last)) {
                throw e;
            }
            checkFoldAndPrune(checkpoint, last);
        }
    }

    /** Prunes without the lock, which needs an upload. Returns true if any backup was removed. */
    private boolean pruneFull(DeltaHeader last) throws IOException {
        try (BackupTarget target = location.openUnlocked()) {
            List<String> ids = expired(target, Math.min(clock.millis(), log.writeTimeMillis(last)));
            removeWithoutLock(target, ids);
            return !ids.isEmpty();
        }
    }

    /** Prunes a full target that may be damaged, and so keeps the newest intact backup too. */
    void pruneForNewBase() throws IOException {
        try (BackupTarget target = location.openUnlocked()) {
            Optional<DeltaHeader> last =
                    target.baseIds().isEmpty()
                            ? Optional.empty()
                            : log.findNewestAfter(firstNeededDelta(target) - 1, _ -> true);
            if (last.isEmpty()) {
                return;
            }
            long now = Math.min(clock.millis(), log.writeTimeMillis(last.get()));
            boolean lags = !new RecoveryPoints(target).newestLaggingPartitions().isEmpty();
            List<String> ids = new ArrayList<>(expired(target, now, lags));
            if (!ids.isEmpty()) {
                List<BackupManifest> backups = target.readContents().readable();
                new BackupPruner(target)
                        .indexOfNewestIntact(backups)
                        .ifPresent(i -> ids.removeIf(id -> id.compareTo(backups.get(i).id()) >= 0));
            }
            removeWithoutLock(target, ids);
        }
    }

    private void removeWithoutLock(BackupTarget target, List<String> ids) throws IOException {
        new BackupPruner(target).removeWithoutLock(ids);
        ids.forEach(id -> report.accept("removed backup " + id));
        log.deleteBefore(firstNeededDelta(target));
    }

    private void checkFoldAndPrune(DeltaHeader checkpoint, DeltaHeader last) throws IOException {
        try (BackupTarget target = location.openUnlocked()) {
            target.useManifestCache(manifests);
            BackupManifest base = target.newestBaseManifest();
            checkSegments(target, base);
            long first = BackupId.deltaNumberOf(base.id());
            checkDeltas(first, last.number() + 1);
            if (first < checkpoint.number()
                    || !expired(target, clock.millis()).isEmpty()
                    // The fence before the first base is not worth a lock.
                    || log.hasObjectsBefore(firstNeededDelta(target) - 1)) {
                target.lock();
                if (!expired(target, clock.millis()).isEmpty()) {
                    prune(target); // the fold may need the space
                }
                fold(target, checkpoint);
                prune(target);
            }
        } catch (CorruptSegmentException e) {
            throw new CorruptBackupTargetException(e);
        }
    }

    private void checkSegments(BackupTarget target, BackupManifest base) throws IOException {
        long day = TimeUnit.MILLISECONDS.toDays(clock.millis());
        target.setChecksumFilter(copy ->
                scrubbedDay < 0
                        ? !options.skipsChecksums()
                        : Math.floorMod(day - copy.segmentNumber(), SCRUB_DAYS)
                                < day - scrubbedDay);
        for (SegmentCopy copy : base.segments()) {
            Optional<String> problem = target.verifyCopy(copy);
            if (problem.isPresent()) {
                throw new CorruptBackupTargetException(problem.get());
            }
        }
        scrubbedDay = day;
    }

    /**
     * Reads the new deltas, or all deltas of the base if a listing shows a change to older deltas.
     */
    private void checkDeltas(long first, long end) throws IOException {
        DeltaListing listing = DeltaListing.of(log, first, end);
        if (checked != null) {
            List<String> problems = new ArrayList<>();
            var _ = log.read(first);
            try (DeltaCursor cursor =
                    new DeltaCursor(log, checked.firstUnverifiedNumber(log, first))) {
                cursor.replayIntactDeltas(end, BackupEventSink.DISCARD, problems::add);
            }
            if (!problems.isEmpty()) {
                throw new CorruptBackupTargetException(problems.getFirst());
            }
        }
        checked = listing;
    }

    private void fold(BackupTarget target, DeltaHeader checkpoint) throws IOException {
        BackupManifest base =
                target.newestBaseManifest(); // another process may have folded before the lock
        if (BackupId.deltaNumberOf(base.id()) >= checkpoint.number()) {
            return;
        }
        Backup.Result folded;
        try (BackupWriter writer = BackupWriter.resumeFrom(target, base, clock.millis())) {
            DeltaChain chain = new DeltaChain(log, base.id(), writer);
            chain.replay(checkpoint.millis(), writer, _ -> {});
            log.requireSuccessor(chain.lastDelta(), checkpoint);
            folded = writer.finish(checkpoint);
        } catch (IOException e) {
            new BackupPruner(target).removeUnreferencedFiles();
            throw e;
        }
        commit(
                target,
                folded); // no cleanup after this write, which may take effect despite an error
    }

    void commit(BackupTarget target, Backup.Result result) throws IOException {
        BackupManifest base = result.manifest();
        target.writeManifest(base);
        long events = new BackupEventCounter(target).count(base);
        report.accept(
                "base %s: %,d events in %,d segments; %,d bytes copied"
                        .formatted(
                                base.id(), events, base.segments().size(), result.copiedBytes()));
    }

    /**
     * Returns the backups before the one that a restore to the oldest retained time starts from.
     */
    private List<String> expired(BackupTarget target, long nowMillis) throws IOException {
        return expired(target, nowMillis, isLagging);
    }

    private List<String> expired(BackupTarget target, long nowMillis, boolean lags)
            throws IOException {
        long oldest = options.retention().map(period -> nowMillis - period.toMillis()).orElse(0L);
        String newestBase = target.baseIds().getLast();
        List<String> old =
                target.ids().stream()
                        .filter(id ->
                                BackupId.millisOf(id) <= oldest && id.compareTo(newestBase) <= 0)
                        .toList();
        int count = 0;
        // A base that was read from the server may lack older events of a lagging partition.
        while (count + 1 < old.size()
                && (!lags || new RecoveryPoints(target).isMergedFromDeltas(old.get(count + 1)))) {
            count++;
        }
        return old.subList(0, count);
    }

    private static long firstNeededDelta(BackupTarget target) throws IOException {
        return BackupId.deltaNumberOf(target.baseIds().getFirst());
    }

    /** Deletes the deltas last, so that the next run notices an interruption. */
    private void prune(BackupTarget target) throws IOException {
        // One clock that jumps ahead must not delete recovery points.
        for (String id : expired(target, Math.min(clock.millis(), target.lockTimeMillis()))) {
            new BackupPruner(target).remove(id);
            report.accept("removed backup " + id);
        }
        BackupTarget.Contents contents = target.readContents();
        List<String> unreadable = contents.problems();
        if (unreadable.isEmpty()) {
            var _ = new BackupPruner(target).prune(contents, OptionalInt.empty());
        } else {
            report.accept(
                    "note: no segments are deleted until this backup is removed: "
                            + unreadable.getFirst());
        }
        log.deleteBefore(firstNeededDelta(target));
    }
}
