package io.sierra.backup.restore;

import io.sierra.backup.BackupEventSink;
import io.sierra.backup.BackupListener;
import io.sierra.backup.BackupManifest;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.BackupTarget;
import io.sierra.backup.EventBackup;
import io.sierra.backup.RecoveryPoints;
import io.sierra.backup.RestoreProblem;
import io.sierra.backup.RestoredStreamId;
import io.sierra.backup.UndoneErasureTracker;
import io.sierra.backup.restore.TombstoneSpool.Snapshot;
import io.sierra.backup.restore.TombstoneSpool.SpooledTombstone;
import io.sierra.backup.targets.BackupId;
import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.SnapshotStreamNaming;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.erase.TombstonePayload;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.read.SequenceJumps;
import io.sierra.storage.segment.CorruptRange;
import io.sierra.storage.segment.FrameReader;
import io.sierra.storage.segment.FrameWalk;
import io.sierra.storage.segment.SequenceJump;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.IntToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the tombstones in backups newer than the one being restored, so that erased data does not
 * come back.
 *
 * <p>A target may hold backups of a store that diverged after a restore. Its tombstones then name
 * versions that are different events in this history, or were never erased in it. So only backups
 * that continue the restored backup count: they must have the last event of each of its partitions
 * or, if that event has expired, the latest one before it. Of a store that took the target over,
 * the erasures of the {@link CommonHistoryFinder} count too, and so do its erasures without a last
 * version.
 */
public final class PostBackupTombstoneScanner {
    private static final String NOT_APPLIED = "; any tombstones there are not applied";

    private final BackupTarget source;
    private final BackupTarget restored;
    private final RecoveryPoints points;
    private final BackupTarget.Contents contents;
    private final List<String> ids;
    private final PostBackupDeletionPolicy deletions;
    private final BackupManifest manifest;
    private final BackupListener listener;
    private final TombstoneSpool spool;
    private final Consumer<RestoreProblem> onProblem;

    private final LaterUserChanges userChanges = new LaterUserChanges();

    /** Sequence of the last event in the restored backup, by partition id. */
    private final Map<Integer, Long> lastSequences = new HashMap<>();

    /** Caches the scan results by bucket count and file, because backups share most files. */
    private final Map<String, ScanResult> byFile = new HashMap<>();

    /** The problems in the files that were scanned since the last report. */
    private final List<String> problems = new ArrayList<>();

    /**
     * The oldest later base of the chain that is being scanned, unless it is the restored chain.
     */
    private @Nullable BackupManifest chainStart;

    private @Nullable CommonHistoryFinder shared;

    /** True if {@link #chainStart} is of another history, and corruption may hide a difference. */
    private boolean isTakeoverCorrupt;

    /** True if {@link #chainStart} is of another history, and a trim may hide a difference. */
    private boolean isTakeoverTrimmed;

    private record EventPosition(int partitionId, long sequence) {}

    private record LocatedFingerprint(
            EventPosition position, int segmentNumber, EventFingerprint fingerprint) {}

    /**
     * The fields that identify an event and that no erasure changes. The time has no fraction of a
     * millisecond, which a network backup may lack.
     */
    private record EventFingerprint(
            long idHigh, long idLow, long timestampMillis, long streamVersion) {}

    /**
     * The result of scanning one or more segments.
     *
     * @param records the tombstones, and the kinds of snapshot stored after the restored backup
     * @param firstSequences the lowest sequence of any entry, by partition id
     * @param fingerprints the last event up to {@link #lastSequences}, by partition id
     * @param jumps the jumps of restores, by partition id and first sequence
     */
    private record ScanResult(
            TombstoneSpool.Selection records,
            Map<Integer, Long> firstSequences,
            Map<Integer, LocatedFingerprint> fingerprints,
            Map<Integer, SortedMap<Long, SequenceJump>> jumps) {
        ScanResult() {
            this(new TombstoneSpool.Selection(), new HashMap<>(), new HashMap<>(), new HashMap<>());
        }

        void addJump(int partitionId, SequenceJump jump) {
            jumps.computeIfAbsent(partitionId, _ -> new TreeMap<>())
                    .put(jump.firstSequence(), jump);
        }

        /** Returns the last sequence up to the given one that is in no jump, or -1. */
        long lastOutsideJumps(int partitionId, long sequence) {
            SortedMap<Long, SequenceJump> found = jumps.getOrDefault(partitionId, new TreeMap<>());
            return new SequenceJumps(List.copyOf(found.values())).skipBackward(sequence + 1) - 1;
        }

        /** Discards the data of uncommitted entries that a replica's new entry replaces. */
        void onEntry(int partitionId, long sequence) {
            firstSequences.merge(partitionId, sequence, Math::min);
            records.truncate(partitionId, sequence);
        }
    }

    public PostBackupTombstoneScanner(
            BackupTarget source,
            Device device,
            BackupManifest manifest,
            BackupListener listener,
            PostBackupDeletionPolicy deletions,
            TombstoneSpool spool,
            Consumer<RestoreProblem> onProblem)
            throws IOException {
        this.onProblem = onProblem;
        this.deletions = deletions;
        this.source = source;
        this.restored = BackupTarget.forRestoreDirectory(device);
        this.points = new RecoveryPoints(source);
        this.manifest = manifest;
        this.listener = listener;
        this.spool = spool;
        manifest.partitions()
                .forEach(end -> lastSequences.put(end.partitionId(), end.lastSequence()));
        contents = source.readContents();

        ids = contents.readable().stream().map(BackupManifest::id).toList();
    }

    /** Returns the changes to user accounts that the scans have passed, in any later history. */
    LaterUserChanges userChanges() {
        return userChanges;
    }

    /** Collects only the tombstones of the deltas that continue the backup without a break. */
    void scanOwnChain() throws IOException {
        long end =
                basesOfLaterChains().stream()
                        .findFirst()
                        .map(base -> BackupId.deltaNumberOf(base.id()))
                        .orElse(Long.MAX_VALUE);
        ScanResult chain = new ScanResult();
        points.replayIntactDeltas(manifest.id(), end, sinkInto(chain), this::reportUnreadable);
        spool.accept(chain.records);
    }

    /** Collects what {@link #scanOwnChain} omits, whether or not these tombstones apply here. */
    void scanOtherChains() throws IOException {
        ScanResult found = new ScanResult();
        for (UndoneErasureTracker.UndoneTombstone undone :
                new UndoneErasureTracker(source, this::reportUnreadable).load(manifest.id())) {
            spool.add(found.records, SpooledTombstone.FOREIGN, undone.covered(), undone.payload());
        }
        for (BackupManifest later : basesOfLaterChains()) {
            spool.accept(scanUnshared(later, manifest).records);
            scanDeltas(later, found);
        }
        spool.accept(found.records);
    }

    private List<BackupManifest> basesOfLaterChains() throws IOException {
        List<BackupManifest> bases = new ArrayList<>();
        for (BackupManifest later : contents.readable()) {
            if (later.id().compareTo(manifest.id()) > 0
                    && BackupId.isBase(later.id())
                    && !(bases.isEmpty()
                            && points.isMergedFromDeltas(later.id())
                            && points.haveSameHistory(manifest, later))) {
                bases.add(later);
            }
        }
        return bases;
    }

    /** Collects the tombstones of later backups, reading only the segments that differ. */
    public void scanAll() throws IOException {
        for (String id : source.ids()) {
            // The deltas, or the next base, have the tombstones of a folded base.
            if (id.compareTo(manifest.id()) > 0
                    && !ids.contains(id)
                    && !points.isMergedFromDeltas(id)) {
                reportUnreadable("the manifest of backup " + id + " is unreadable");
            }
        }
        ScanResult unfolded = new ScanResult();
        scanDeltas(manifest, unfolded);
        for (UndoneErasureTracker.UndoneTombstone undone :
                new UndoneErasureTracker(source, this::reportUnreadable)
                        .pendingErasuresAt(manifest, restored)) {
            spool.add(
                    unfolded.records, SpooledTombstone.FOREIGN, undone.covered(), undone.payload());
        }
        spool.accept(unfolded.records);
        BackupManifest previous = manifest;
        for (BackupManifest later : contents.readable()) {
            if (later.id().compareTo(manifest.id()) > 0) {
                collectFrom(later, previous);
                previous = later;
            }
        }
        if (deletions != PostBackupDeletionPolicy.NONE && !previous.id().equals(manifest.id())) {
            points.describeUnknownLag(previous)
                    .map(reason ->
                            new RestoreProblem.UnknownEarlyEnds(
                                    reason, /* isInLaterBackup= */ true))
                    .ifPresent(onProblem);
        }
    }

    private void reportUnreadable(String reason) {
        onProblem.accept(new RestoreProblem.UnreadableTombstones(reason + NOT_APPLIED));
    }

    private void collectFrom(BackupManifest later, BackupManifest previous) throws IOException {
        boolean isFolded =
                points.isMergedFromDeltas(later.id()) && points.haveSameHistory(previous, later);
        ScanResult theirs = scanUnshared(later, manifest);
        if (!isFolded) {
            chainStart = later;
            shared = null;
            isTakeoverCorrupt = !problems.isEmpty() && !points.haveSameHistory(manifest, later);
            isTakeoverTrimmed =
                    !isTakeoverCorrupt
                            && points.areFromDifferentStores(manifest, later)
                            && !reachesAllLastEvents(theirs, /* trustsSharedFiles= */ true);
        }
        if (isFolded && !problems.isEmpty()) {
            problems.clear();
            points.replayIntactDeltas(
                    previous.id(),
                    BackupId.deltaNumberOf(later.id()),
                    sinkInto(theirs),
                    problems::add);
        }
        problems.forEach(this::reportUnreadable);
        scanDeltas(later, theirs);
        BackupManifest start = Objects.requireNonNullElse(chainStart, later);
        if (theirs.records.isEmpty()
                || ((!isTakeoverCorrupt
                                || reachesAllLastEvents(theirs, /* trustsSharedFiles= */ false))
                        && !isTakeoverTrimmed
                        && continuesRestoredBackup(start)
                        && continuesRestoredBackup(later))) {
            spool.accept(theirs.records);
        } else if (theirs.records.hasTombstones()) {
            listener.onDivergedBackup(later.id());
            if (BackupId.isBase(later.id())) {
                TombstoneSpool.Selection erasures = new TombstoneSpool.Selection();
                spool.readOnce(
                        theirs.records, tombstone -> addIfShared(tombstone, start, erasures));
                spool.accept(erasures);
            }
        }
        problems.clear();
    }

    /**
     * Returns true if a later backup has an event at the end of each restored partition.
     *
     * @param trustsSharedFiles true if the sequences before the scanned entries are in files that
     *     both backups share, because no scanned file was corrupt
     */
    private boolean reachesAllLastEvents(ScanResult scanned, boolean trustsSharedFiles) {
        for (Map.Entry<Integer, Long> end : lastSequences.entrySet()) {
            int id = end.getKey();
            long last = scanned.lastOutsideJumps(id, end.getValue());
            long sharedEnd = trustsSharedFiles ? scanned.firstSequences.getOrDefault(id, 0L) : 0;
            LocatedFingerprint found = scanned.fingerprints.get(id);
            if (last >= sharedEnd && (found == null || found.position.sequence != last)) {
                return false;
            }
        }
        return true;
    }

    private void addIfShared(
            SpooledTombstone tombstone, BackupManifest base, TombstoneSpool.Selection erasures)
            throws IOException {
        Tombstone erasure = tombstone.erasure();
        if (erasure.expiry() != null) {
            return;
        }
        if (shared == null) {
            shared =
                    new CommonHistoryFinder(
                            restored.device(),
                            manifest,
                            source,
                            base,
                            points.laggingPartitionsIn(base));
        }
        int id = erasure.partitionId();
        long end = lastSequences.getOrDefault(id, -1L) + 1;
        boolean mayCoverLost =
                tombstone.isOpenEnded() && !shared.includes(id, tombstone.sequence());
        boolean hasDiverged = !shared.includes(id, end - 1);
        if (!hasDiverged) {
            end = Math.min(end, tombstone.covered().lastSequence() + 1);
        }
        // Only the clocks order the events of two histories.
        Instant erasedAt = Instant.EPOCH.plusNanos(erasure.timeNanos());
        boolean coversAll =
                mayCoverLost
                        && (!hasDiverged || erasedAt.isAfter(Instant.parse(manifest.finishedAt())));
        Tombstone part = coversAll ? erasure.withEndSequence(end) : shared.sharedPartOf(erasure);
        if (part != null) {
            spool.add(
                    erasures,
                    SpooledTombstone.FOREIGN,
                    part,
                    TombstonePayload.encodeErasure(
                            part,
                            tombstone.key(),
                            /* user= */ null,
                            tombstone.covered().firstVersion(),
                            coversAll ? end : -1));
        }
        if (!coversAll
                && (mayCoverLost || shared.isUndecided(erasure) || !tombstone.isStartKnown())) {
            listener.onDeletionSkipped(
                    erasure.streamId()
                            + ": erased after a takeover; WARNING: the erasure may cover more of"
                            + " the restored events; check the stream, and repeat EERASE");
        }
    }

    /** Scans the deltas that no later base includes. */
    private void scanDeltas(BackupManifest base, ScanResult scanned) throws IOException {
        points.replayUnmergedDeltas(base.id(), ids, sinkInto(scanned), this::reportUnreadable);
    }

    private BackupEventSink sinkInto(ScanResult scanned) {
        return new BackupEventSink() {
            @Override
            public void addTransaction(
                    int partitionId, List<EventBackup.Event> transaction, long[] nanos)
                    throws IOException {
                for (EventBackup.Event event : transaction) {
                    scanEvent(partitionId, event, scanned);
                }
            }

            @Override
            public void recordTombstone(int partitionId, EventBackup.Event tombstone)
                    throws IOException {
                if (!Tombstone.isExpiry(tombstone.event())) {
                    scanEvent(partitionId, tombstone, scanned);
                }
            }
        };
    }

    /** Records an event if its stream holds snapshots, which limit only trims. */
    private void addSnapshot(
            ScanResult scanned, int partitionId, StreamId stream, PartitionKey key, byte[] metadata)
            throws IOException {
        StreamId base = SnapshotStreamNaming.baseStreamOf(stream);
        if (base != null && deletions == PostBackupDeletionPolicy.ALL) {
            SnapshotStreamNaming.Header header = SnapshotStreamNaming.parseHeader(metadata);
            String kind = header == null ? SafeStreamTrimLimit.UNKNOWN_KIND : header.kind();
            spool.add(
                    scanned.records,
                    new Snapshot(new RestoredStreamId(partitionId, base, key), kind));
        }
    }

    /** Omits the trims that are neither applied nor reported. */
    private void addTombstone(ScanResult scanned, long sequence, Tombstone erasure, byte[] payload)
            throws IOException {
        boolean trimsOnlyLaterEvents =
                erasure.expiry() != null
                        && !erasure.deletesStream()
                        && erasure.firstSequence()
                                > lastSequences.getOrDefault(erasure.partitionId(), -1L);
        if (TombstoneReplayer.mayApply(erasure, payload)
                && (deletions == PostBackupDeletionPolicy.ALL || !trimsOnlyLaterEvents)) {
            spool.add(scanned.records, sequence, erasure, payload);
        }
    }

    private void scanEvent(int partitionId, EventBackup.Event stored, ScanResult scanned)
            throws IOException {
        NewEvent event = stored.event();
        // A partition that catches up repeats restored events; see scanFrame.
        boolean isRestored = stored.sequence() <= lastSequences.getOrDefault(partitionId, -1L);
        if (!isRestored) {
            addSnapshot(
                    scanned,
                    partitionId,
                    event.streamId(),
                    stored.partitionKey(),
                    event.metadata());
            if (LaterUserChanges.isUserStream(event.streamId(), stored.partitionKey())) {
                userChanges.add(event.name(), event.payload());
            }
        }
        if (Tombstone.isTombstone(partitionId, stored.partitionKey(), event)) {
            long nanos = TimeUnit.MILLISECONDS.toNanos(event.timestampMillis());
            Tombstone erasure = Tombstone.parse(partitionId, 0, 0, nanos, event.payload());
            if (erasure != null && !(isRestored && erasure.expiry() != null)) {
                addTombstone(scanned, stored.sequence(), erasure, event.payload());
            }
        }
    }

    /**
     * A segment that the restore has built from deltas is not in the target, and has no checksum.
     */
    private BackupTarget holderOf(SegmentCopy copy) {
        return copy.sha256().isEmpty() ? restored : source;
    }

    /** Returns true if {@code later} continues the restored backup, allowing for corruption. */
    private boolean continuesRestoredBackup(BackupManifest later) throws IOException {
        ScanResult theirs = scanUnshared(later, manifest);
        Map<Integer, LocatedFingerprint> ours = scanUnshared(manifest, later).fingerprints;
        for (LocatedFingerprint our : ours.values()) {
            EventPosition last = our.position;
            if (theirs.lastOutsideJumps(last.partitionId, last.sequence) < last.sequence) {
                return false; // the other store was restored without this event
            }
        }
        Map<Integer, Long> ends = new HashMap<>();
        later.partitions().forEach(end -> ends.put(end.partitionId(), end.lastSequence()));
        // A cluster node deletes the partitions that have moved to other nodes.
        boolean isReplica = later.store().features().contains(FormatFeatures.REPLICAS);
        // After a takeover, a lagging partition may hide the only difference.
        Set<Integer> lagging =
                points.haveSameHistory(manifest, later)
                        ? points.laggingPartitionsIn(later)
                        : Set.of();
        boolean isShorter =
                lastSequences.entrySet().stream()
                        .filter(last -> !lagging.contains(last.getKey()))
                        .filter(last -> !isReplica || ends.getOrDefault(last.getKey(), -1L) >= 0)
                        .anyMatch(last -> ends.getOrDefault(last.getKey(), -1L) < last.getValue());
        for (LocatedFingerprint their : theirs.fingerprints.values()) {
            LocatedFingerprint our = ours.get(their.position.partitionId);
            EventFingerprint fingerprint =
                    our != null && our.position.equals(their.position)
                            ? our.fingerprint
                            : restoredFingerprintAt(their);
            if (fingerprint != null && !fingerprint.equals(their.fingerprint)) {
                return false;
            }
        }
        // A stopped node may know of fewer commits than an earlier backup has.
        return !isShorter || !later.corruptions().isEmpty() || source.isPartial(later.id());
    }

    /** Returns the restored backup's fingerprint at another event's position, or null if none. */
    private @Nullable EventFingerprint restoredFingerprintAt(LocatedFingerprint their)
            throws IOException {
        EventPosition position = their.position;
        int bucketId = manifest.store().partitioning().bucketOf(position.partitionId);
        for (SegmentCopy copy : manifest.segments()) {
            if (copy.bucketId() == bucketId && copy.segmentNumber() == their.segmentNumber) {
                try (FrameWalk frames =
                        restored.walkFramesAllowingTruncation(
                                manifest.withDataDirectoryPath(copy), manifest.segmentIdOf(copy))) {
                    FrameReader frame = frames.frame();
                    EventFingerprint last =
                            null; // on a replica, a later frame replaces an earlier one
                    while (frames.nextValid()) {
                        if (frame.kind().hasEvents()
                                && frame.partitionId() == position.partitionId
                                && frame.firstSequence() <= position.sequence
                                && position.sequence < frame.endSequence()) {
                            last = fingerprintOf(frame, position.sequence);
                        }
                    }
                    return last;
                }
            }
        }
        return null;
    }

    /** Returns the files in which {@code backup} has no entry that {@code other} omits. */
    private static Set<String> filesCoveredBy(BackupManifest other, BackupManifest backup) {
        Set<String> files =
                other.segments().stream()
                        .map(SegmentCopy::file)
                        .collect(Collectors.toCollection(HashSet::new));
        // A last segment can have entries that only one of the backups knows to be committed.
        IntToLongFunction firstOmitted = other.firstOmittedSequences();
        backup.partitions().stream()
                .filter(end -> end.lastSequence() >= firstOmitted.applyAsLong(end.partitionId()))
                .map(end -> other.store().partitioning().bucketOf(end.partitionId()))
                .distinct()
                .map(other::segmentsOf)
                .filter(copies -> !copies.isEmpty())
                .forEach(copies -> files.remove(copies.getLast().file()));
        return files;
    }

    /** Scans the segments with entries that are in {@code backup} but not in {@code other}. */
    private ScanResult scanUnshared(BackupManifest backup, BackupManifest other)
            throws IOException {
        Set<String> shared = filesCoveredBy(other, backup);
        ScanResult all = new ScanResult();
        for (SegmentCopy copy : backup.segments()) {
            if (!shared.contains(copy.file()) && !copy.file().isEmpty()) {
                Partitioning layout = backup.store().partitioning();
                String key = layout.bucketCount() + ":" + copy.file();
                ScanResult scanned = byFile.get(key);
                if (scanned == null) {
                    scanned = read(copy, layout);
                    byFile.put(key, scanned);
                }
                scanned.firstSequences.forEach(all::onEntry);
                all.records.addAll(scanned.records);
                all.fingerprints.putAll(scanned.fingerprints);
                scanned.jumps.forEach(
                        (id, jumps) -> jumps.values().forEach(jump -> all.addJump(id, jump)));
            }
        }
        IntToLongFunction firstOmitted = backup.firstOmittedSequences();
        for (int id = 0; id < backup.store().partitionCount(); id++) {
            all.records.truncate(id, firstOmitted.applyAsLong(id));
        }
        return all;
    }

    private ScanResult read(SegmentCopy copy, Partitioning layout) throws IOException {
        ScanResult scanned = new ScanResult();
        if (holderOf(copy).logLengthOf(copy.file()) < 0) {
            problems.add(source.describe(copy) + " is missing");
            return scanned;
        }
        try (FrameWalk frames =
                holderOf(copy).walkFramesAllowingTruncation(copy, manifest.segmentIdOf(copy))) {
            while (frames.next()) {
                CorruptRange corruption = frames.corruptRange();
                if (corruption == null && frames.frame().kind().isLogEntry()) {
                    FrameReader entry = frames.frame();
                    if (layout.bucketOf(entry.partitionId()) != copy.bucketId()) {
                        continue; // see MisplacedPartitionFinder
                    }
                    scanned.onEntry(entry.partitionId(), entry.firstSequence());
                    if (entry.kind().hasEvents()) {
                        scanFrame(entry, scanned);
                    } else if (entry.isSequenceJump()) {
                        scanned.addJump(
                                entry.partitionId(),
                                new SequenceJump(entry.firstSequence(), entry.endSequence()));
                    }
                } else if (corruption != null && !manifest.segments().contains(copy)) {
                    problems.add(corruption.problem());
                }
            }
        }
        return scanned;
    }

    private void scanFrame(FrameReader frame, ScanResult scanned) throws IOException {
        int partitionId = frame.partitionId();
        long last = lastSequences.getOrDefault(partitionId, -1L);
        boolean isRestored = frame.firstSequence() <= last;
        Tombstone tombstone = Tombstone.readFrom(frame);
        // Skip restored expiries: reapplying the deletion of an earlier stream generation would
        // delete the current one.
        if (tombstone != null && !(isRestored && tombstone.expiry() != null)) {
            addTombstone(scanned, frame.firstSequence(), tombstone, payloadOf(frame));
        }
        if (!isRestored) {
            collectSnapshotsAndUsers(frame, scanned);
        }
        if (isRestored) {
            long sequence = Math.min(last, frame.endSequence() - 1);
            scanned.fingerprints.put(
                    partitionId,
                    new LocatedFingerprint(
                            new EventPosition(partitionId, sequence),
                            frame.segment().segmentNumber(),
                            fingerprintOf(frame, sequence)));
        }
    }

    private static byte[] payloadOf(FrameReader tombstone) {
        tombstone.moveToEvent(0);
        return tombstone.payloadBytes();
    }

    private void collectSnapshotsAndUsers(FrameReader frame, ScanResult scanned)
            throws IOException {
        for (frame.rewindEvents(); frame.nextEvent(); ) {
            addSnapshot(
                    scanned,
                    frame.partitionId(),
                    frame.streamId(),
                    frame.partitionKey(),
                    frame.metadataBytes());
            if (LaterUserChanges.isUserStream(frame.streamId(), frame.partitionKey())) {
                userChanges.add(frame.nameBytes(), frame.payloadBytes());
            }
        }
    }

    private static EventFingerprint fingerprintOf(FrameReader frame, long sequence) {
        frame.moveToEvent((int) (sequence - frame.firstSequence()));
        return new EventFingerprint(
                frame.eventIdMostSignificantBits(),
                frame.eventIdLeastSignificantBits(),
                TimeUnit.NANOSECONDS.toMillis(frame.timestampNanos()),
                frame.streamVersion());
    }
}
