package io.sierra.backup;

import io.sierra.backup.targets.BackupId;
import io.sierra.backup.targets.CorruptBackupTargetException;
import io.sierra.backup.targets.LaggingPartitionErasureFile;
import io.sierra.storage.meta.FormatFeatures;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;

/** Selects, lists and verifies the times to which a target can be restored. */
public final class RecoveryPoints {
    private static final Duration MAX_CLOCK_ERROR = Duration.ofMinutes(1);

    private final BackupTarget target;
    private final DeltaLog log;

    public RecoveryPoints(BackupTarget target) {
        this.target = target;
        this.log = DeltaLog.forReading(target.objects());
    }

    /**
     * Returns the backup that a restore to a time starts from; without a time, the newest backup. A
     * partial backup counts only if it {@linkplain BackupTarget#replaces replaces} the earlier
     * ones.
     */
    public BackupManifest baseBackupFor(Optional<Instant> time) throws IOException {
        return target.manifest(Optional.of(baseBackupIdFor(time)));
    }

    /** Like {@link #baseBackupFor}, but also if the manifest of that backup is corrupt. */
    public String baseBackupIdFor(Optional<Instant> time) throws IOException {
        long until = time.map(Instant::toEpochMilli).orElse(Long.MAX_VALUE);
        for (String id : target.baseIds().reversed()) {
            if (BackupId.millisOf(id) <= until) {
                return id;
            }
        }
        List<String> ids = idsUpTo(time);
        if (!ids.isEmpty()) {
            return target.isPartial(ids.getLast()) ? lastReplacementIn(ids) : ids.getLast();
        }
        if (time.isEmpty()) {
            return target.manifest(Optional.empty()).id();
        }
        throw new IOException(
                "%s has no recovery point at or before %s: 'sierradb backup --list' shows its backups"
                        .formatted(target.device().describe(""), time.get()));
    }

    /** Returns the readable backup that has replaced the earlier ones, or else the newest one. */
    private String lastReplacementIn(List<String> ids) throws IOException {
        BackupManifest chosen = null;
        for (BackupManifest backup : target.readContents().readable()) {
            if (ids.contains(backup.id()) && (chosen == null || target.replaces(backup, chosen))) {
                chosen = backup;
            }
        }
        return chosen == null ? ids.getLast() : chosen.id();
    }

    /**
     * Returns the newest backup up to a time if it is partial, and {@link #baseBackupFor} skips it.
     */
    public Optional<String> skippedPartialBackupId(Optional<Instant> time) throws IOException {
        String startId = baseBackupIdFor(time);
        if (BackupId.isBase(startId)) {
            return Optional.empty();
        }
        return idsUpTo(time).reversed().stream().findFirst().filter(id -> !id.equals(startId));
    }

    /** Returns the backups that had ended at a time, oldest first; without a time, all backups. */
    private List<String> idsUpTo(Optional<Instant> time) throws IOException {
        if (time.isEmpty()) {
            return target.ids();
        }
        // An id is later than its backup if an earlier backup had a time in the future.
        Map<String, Instant> ends = new HashMap<>();
        target.readContents()
                .readable()
                .forEach(backup -> ends.put(backup.id(), Instant.parse(backup.finishedAt())));
        return target.ids().stream()
                .filter(id ->
                        !ends.getOrDefault(id, Instant.ofEpochMilli(BackupId.millisOf(id)))
                                .isAfter(time.get()))
                .toList();
    }

    /**
     * A way to restore: a backup, and its deltas up to a time.
     *
     * @param requiredId the backup whose events the deltas must reach
     */
    public record Plan(String backupId, long untilMillis, String requiredId) {
        public boolean isFallback() {
            return !backupId.equals(requiredId);
        }

        /** Returns false for an older single backup, which no deltas continue. */
        public boolean mayReachRequestedTime() {
            return !isFallback() || BackupId.isBase(backupId);
        }
    }

    /** Returns the plans for a backup and its deltas up to a time, in order of preference. */
    public List<Plan> restorePlans(String startId, Instant until) throws IOException {
        List<Plan> plans =
                new ArrayList<>(List.of(new Plan(startId, until.toEpochMilli(), startId)));
        for (String id : target.ids().reversed()) {
            if (id.compareTo(startId) < 0) {
                long required = BackupId.isValid(startId) ? BackupId.millisOf(startId) : 0;
                plans.add(new Plan(id, Math.max(until.toEpochMilli(), required), startId));
            }
        }
        return plans;
    }

    /** Describes the range of the recovery points, unless the target has no deltas. */
    public Optional<String> describeRange() throws IOException {
        List<String> bases = target.baseIds();
        return newestTime()
                .map(newest ->
                        "recovery points from %s to %s"
                                .formatted(
                                        Instant.ofEpochMilli(BackupId.millisOf(bases.getFirst())),
                                        newest));
    }

    /** Returns the newest recovery point, unless the target has no deltas. */
    public Optional<Instant> newestTime() throws IOException {
        List<String> bases = target.baseIds();
        if (bases.isEmpty()) {
            return Optional.empty();
        }
        String base = bases.getLast();
        long millis =
                log.findNewestAfter(BackupId.deltaNumberOf(base), DeltaHeader::continuesChain)
                        .map(DeltaHeader::millis)
                        .orElse(BackupId.millisOf(base));
        return Optional.of(Instant.ofEpochMilli(millis));
    }

    /** Returns the entry of the newest recovery point, unless it is corrupt or there is none. */
    public Optional<DeltaHeader> newestDelta() throws IOException {
        List<String> bases = target.baseIds();
        return bases.isEmpty()
                ? Optional.empty()
                : log.findNewestAfter(
                        BackupId.deltaNumberOf(bases.getLast()) - 1,
                        delta -> delta.kind() != DeltaHeader.Kind.FENCE);
    }

    public static Optional<String> describeClockSkew(Instant newest) {
        return Optional.of(newest)
                .filter(time -> time.isAfter(Instant.now().plus(MAX_CLOCK_ERROR)))
                .map(time ->
                        "the newest recovery point has a time in the future, %s, so only a restore without --to-time has the newest events: if this machine's clock is correct, back up to a new target"
                                .formatted(time));
    }

    /** Returns the partitions that end early in a backup, or in the result of a restore. */
    public Set<Integer> laggingPartitionsIn(BackupManifest backup) throws IOException {
        return BackupId.isBase(backup.id())
                ? lastDeltaOfBase(backup.id()).map(DeltaHeader::lagging).orElse(Set.of())
                : target.markedLagging(backup.id());
    }

    /**
     * Describes the problem if partitions end early that {@link #laggingPartitionsIn} cannot name.
     */
    public Optional<String> describeUnknownLag(BackupManifest backup) throws IOException {
        return backup.hasLaggingPartitions() && laggingPartitionsIn(backup).isEmpty()
                ? Optional.of(
                        "some partitions end early in backup %s, but their list is missing or corrupt"
                                .formatted(backup.id()))
                : Optional.empty();
    }

    /** Returns the partitions whose newest events, and so their erasures, the target lacks. */
    public Set<Integer> newestLaggingPartitions() throws IOException {
        List<String> bases = target.baseIds();
        if (bases.isEmpty()) {
            List<String> ids = target.ids();
            return ids.isEmpty() ? Set.of() : target.markedLagging(ids.getLast());
        }
        return newestDelta().map(DeltaHeader::lagging).orElse(Set.of());
    }

    /**
     * Returns the restore option for the newest earlier recovery point that has more events of a
     * lagging partition. Only a backup that was read from the server can have fewer events than its
     * predecessor.
     */
    public Optional<String> suggestMoreCompleteRestore(BackupManifest restored) throws IOException {
        Set<Integer> lagging = laggingPartitionsIn(restored);
        if (lagging.isEmpty()) {
            return Optional.empty();
        }
        BackupPositions ours = new BackupPositions(restored);
        List<BackupManifest> backups = target.readContents().readable();
        for (int i = backups.size() - 1; i > 0; i--) {
            String next = backups.get(i).id();
            if (next.compareTo(restored.id()) > 0 || isMergedFromDeltas(next)) {
                continue;
            }
            BackupManifest earlier = backups.get(i - 1);
            BackupPositions theirs = new BackupPositions(earlier);
            String option = "--backup " + earlier.id();
            if (BackupId.isBase(earlier.id())) {
                DeltaChain chain = new DeltaChain(log, DeltaHeader.replacing(earlier));
                try {
                    chain.replay(BackupId.millisOf(next) - 1, theirs, _ -> {});
                } catch (CorruptBackupTargetException _) {
                    // The recovery points before the damage remain.
                }
                option = "--to-time " + Instant.ofEpochMilli(chain.lastDelta().millis());
            }
            if (lagging.stream()
                    .anyMatch(id -> theirs.endSequenceOf(id) > ours.endSequenceOf(id))) {
                return Optional.of(option);
            }
        }
        return Optional.empty();
    }

    /** Returns the entry of the log with which a base ends, if it is intact. */
    public Optional<DeltaHeader> lastDeltaOfBase(String id) throws IOException {
        return BackupId.isBase(id)
                ? log.headerIfIntact(BackupId.deltaNumberOf(id))
                : Optional.empty();
    }

    /** Returns true if a backup is known to be the sum of an older base and its deltas. */
    public boolean isMergedFromDeltas(String id) throws IOException {
        return lastDeltaOfBase(id).filter(DeltaHeader::continuesChain).isPresent();
    }

    public boolean haveSameHistory(BackupManifest a, BackupManifest b) throws IOException {
        return lastDeltaOfBase(a.id())
                .map(DeltaHeader::history)
                .equals(lastDeltaOfBase(b.id()).map(DeltaHeader::history));
    }

    /** Returns true if the log shows that different stores wrote the backups. */
    public boolean areFromDifferentStores(BackupManifest a, BackupManifest b) throws IOException {
        return lastDeltaOfBase(a.id()).isPresent()
                && lastDeltaOfBase(b.id()).isPresent()
                && !haveSameHistory(a, b);
    }

    /** Reads all deltas, and returns the first problem after each base. */
    public List<String> verify() throws IOException {
        List<String> problems = new ArrayList<>();
        new UndoneErasureTracker(target, problems::add).verify();
        List<String> bases = target.baseIds();
        for (int i = 0; i < bases.size(); i++) {
            long until =
                    i + 1 < bases.size() ? BackupId.millisOf(bases.get(i + 1)) : Long.MAX_VALUE;
            try {
                new DeltaChain(log, bases.get(i), BackupEventSink.DISCARD)
                        .replay(until, BackupEventSink.DISCARD, _ -> {});
                if (until == Long.MAX_VALUE) {
                    log.requireNoChainAfter(BackupId.deltaNumberOf(bases.get(i)));
                }
            } catch (CorruptBackupTargetException e) {
                if (target.baseIds().contains(bases.get(i))) { // not pruned in the meantime
                    problems.add(String.valueOf(e.getMessage()));
                }
            }
        }
        return problems;
    }

    /**
     * Verifies that the deltas after the newest base lead to the newest recovery point.
     *
     * @param earlier the result of the previous call
     * @throws CorruptBackupTargetException if a delta is missing or corrupt
     */
    public DeltaListing verifyDeltasAfter(BackupManifest base, Optional<DeltaListing> earlier)
            throws IOException {
        long first = BackupId.deltaNumberOf(base.id());
        long last =
                log.findNewestAfter(first, DeltaHeader::continuesChain)
                        .map(DeltaHeader::number)
                        .orElse(first);
        DeltaListing listing = DeltaListing.of(log, first, last + 1);
        long next =
                earlier.isPresent() ? earlier.get().firstUnverifiedNumber(log, first) : first + 1;
        DeltaHeader start = lastDeltaOfBase(base.id()).orElse(DeltaHeader.replacing(base));
        start.requireBase(base.id());
        new DeltaChain(log, next == first + 1 ? start : log.read(next - 1).delta())
                .replay(Long.MAX_VALUE, BackupEventSink.DISCARD, _ -> {});
        log.requireNoChainAfter(first);
        return listing;
    }

    /** Estimates the size of the deltas between a backup and the next base. */
    public long deltaBytesAfter(BackupManifest backup) throws IOException {
        long end = nextBase(backup.id(), target.baseIds()).orElse(Long.MAX_VALUE);
        return log.summarize(BackupId.deltaNumberOf(backup.id()), end).bytes();
    }

    /** Returns true if the deltas after a base may erase or trim events. */
    public boolean mayHaveTombstonesAfter(BackupManifest base) throws IOException {
        return log.findNewestAfter(BackupId.deltaNumberOf(base.id()), DeltaHeader::continuesChain)
                .filter(newest ->
                        FormatFeatures.hasTombstones(newest.extend(base.store()).features()))
                .isPresent();
    }

    private static Optional<Long> nextBase(String id, List<String> ids) {
        return ids.stream()
                .filter(other -> BackupId.isBase(other) && other.compareTo(id) > 0)
                .findFirst()
                .map(BackupId::deltaNumberOf);
    }

    /** Appends the deltas up to a time to the segments of a base, and returns the new manifest. */
    public BackupManifest applyDeltas(
            BackupTarget restored,
            BackupManifest base,
            long untilMillis,
            String requiredId,
            BackupListener listener)
            throws IOException {
        try (BackupWriter writer =
                BackupWriter.resumeFrom(restored, base, System.currentTimeMillis())) {
            if (!BackupId.isBase(base.id())) {
                return writer.finish(
                                base.id(),
                                base.store(),
                                () -> Instant.parse(base.finishedAt()),
                                base.isOfOneInstant(),
                                laggingPartitionsIn(base))
                        .manifest();
            }
            Optional<DeltaHeader> first = lastDeltaOfBase(base.id());
            if (first.isEmpty()) {
                listener.onWarning(
                        log.describe(BackupId.deltaNumberOf(base.id()))
                                + " is missing or corrupt, but holds no events");
            }
            DeltaChain chain = new DeltaChain(log, first.orElse(DeltaHeader.replacing(base)));
            String problem;
            try {
                if (!chain.lastDelta().baseId().equals(base.id())) {
                    chain = new DeltaChain(log, DeltaHeader.replacing(base));
                    throw new CorruptBackupTargetException(
                            "the log does not belong to base " + base.id());
                }
                chain.replay(untilMillis, writer, listener::onBytesRead);
                if (chain.lastDelta().millis() >= BackupId.millisOf(requiredId)) {
                    return writer.finish(chain.lastDelta()).manifest();
                }
                problem =
                        "base %s was read from the server, so no older base leads to it"
                                .formatted(requiredId);
            } catch (CorruptBackupTargetException e) {
                problem = String.valueOf(e.getMessage());
            }
            throw brokenChain(problem, base, chain, untilMillis);
        }
    }

    /** Describes the events that the intact deltas after a gap show to be lost. */
    private BrokenDeltaChainException brokenChain(
            String problem, BackupManifest base, DeltaChain chain, long untilMillis)
            throws IOException {
        Instant reached = Instant.ofEpochMilli(chain.lastDelta().millis());
        BackupPositions before = new BackupPositions(base);
        replayIntactDeltas(base.id(), chain.lastDelta().number() + 1, before, _ -> {});
        BackupPositions after = new BackupPositions(before);
        try (DeltaCursor cursor = new DeltaCursor(log, chain.lastDelta().number() + 1)) {
            cursor.until(untilMillis).replayIntactDeltas(Long.MAX_VALUE, after, _ -> {});
        }
        StringBuilder text =
                new StringBuilder(
                        "%s\nthe events that were stored after %s are missing from the last intact recovery point"
                                .formatted(problem, reached));
        for (int id = 0; id < base.store().partitionCount(); id++) {
            if (after.endSequenceOf(id) > before.endSequenceOf(id)) {
                text.append(
                        "\n  partition %d: from sequence %d to at least %d"
                                .formatted(
                                        id, before.endSequenceOf(id), after.endSequenceOf(id) - 1));
            }
        }
        return new BrokenDeltaChainException(text.toString(), reached);
    }

    /** Replays the deltas after a backup, unless the next of the given backups includes them. */
    public void replayUnmergedDeltas(
            String id, List<String> ids, BackupEventSink sink, Consumer<String> problems)
            throws IOException {
        if (!BackupId.isBase(id)) {
            DeltaRecordCodec.replay(
                    LaggingPartitionErasureFile.read(target.device(), id, problems), sink);
            return;
        }
        Optional<Long> next = nextBase(id, ids);
        Optional<UUID> history = lastDeltaOfBase(id).map(DeltaHeader::history);
        // A base lacks the tombstones after the end of a lagging partition. If the manifest of a
        // takeover is lost, the next base was folded from the deltas of another history.
        if (next.isEmpty()
                || log.headerIfIntact(next.get())
                        .filter(entry -> entry.continuesChain() && entry.lagging().isEmpty())
                        .filter(entry -> history.equals(Optional.of(entry.history())))
                        .isEmpty()) {
            replayIntactDeltas(id, next.orElse(Long.MAX_VALUE), sink, problems);
        }
    }

    /** Replays the intact deltas after a base, up to the entry {@code end}, exclusive. */
    public void replayIntactDeltas(
            String baseId, long end, BackupEventSink sink, Consumer<String> problems)
            throws IOException {
        try (DeltaCursor cursor = new DeltaCursor(log, BackupId.deltaNumberOf(baseId) + 1)) {
            cursor.replayIntactDeltas(end, sink, problems);
        }
    }
}
