package io.sierra.backup;

import io.sierra.backup.BackupCut.CutSegment;
import io.sierra.backup.BackupManifest.SegmentCopy;
import io.sierra.backup.targets.Sha256;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.SegmentFile.Kind;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.log.UncommittedTail;
import io.sierra.storage.meta.BackupDirectoryLayout;
import io.sierra.storage.meta.CloneId;
import io.sierra.storage.meta.FormatFeatures;
import io.sierra.storage.meta.HistoryIdFile;
import io.sierra.storage.meta.StoreLineage;
import io.sierra.storage.meta.StoreLineageFile;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.SegmentId;
import io.sierra.storage.segment.SegmentVerifier;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Backs up a store by copying its segment files, even while a server has the store open. The backup
 * ends at a <i>cut</i>: a consistent end position of all logs ({@link BackupCut}).
 *
 * <pre>
 * the target's copy of a segment      action
 * listed in a manifest as intact      reuse if its checksum still matches
 * in no manifest (interrupted backup) verify, and reuse if intact
 * absent or corrupt                   copy, sync, verify, rename
 * </pre>
 *
 * <p>A corrupt copy gets a different file name, so it never replaces an intact copy and is never
 * reused. The manifest is written last: until then the backup does not exist, and earlier backups
 * are unchanged.
 *
 * <p>Compaction replaces a sealed segment with a new <i>generation</i>. A copy is valid for every
 * cut taken after its generation was written, because such a cut has the tombstones for everything
 * the copy lacks. So sealed segments are copied first, in whichever generation they have. If one is
 * newer than the cut, the backup takes a second cut, with the segments that it still has to copy
 * {@linkplain PinnedSegmentDevice pinned}. No copy is made twice, and no third cut is needed.
 *
 * <p>The files of a cluster node can end with uncommitted entries. The manifest ends each partition
 * before these entries, and a restore removes them. The copies keep them, because a repair needs
 * the exact bytes of a segment, and the entries may commit later.
 *
 * <p>If a {@linkplain ColdSegmentFile file in cold storage} is replaced while the backup reads it,
 * the backup starts again from a new cut, and keeps its copies of sealed segments.
 */
public final class Backup {
    /** Disk space reserved for manifests and file system overhead. */
    private static final long RESERVED_BYTES = 1 << 20;

    /** Limit on consecutive attempts that complete no further copy of a sealed segment. */
    private static final int MAX_FRUITLESS_ATTEMPTS = 10;

    private final StoreFiles store;
    private final CommitKnowledge commits;
    private final BackupTarget target;
    private final BackupListener listener;
    private final InstantSource clock;
    private final SegmentCopier copier;
    private final SegmentReuseChecker reusable;
    private final Map<String, SegmentCopy> intactCopies = new HashMap<>();

    /** Copies of segments that are not the last of their bucket, by path in the store. */
    private final Map<String, SegmentCopy> sealed = new HashMap<>();

    /** Time of each segment's last compaction before the backup's first snapshot. */
    private final Map<SegmentId, Long> generations = new HashMap<>();

    private final Map<SegmentId, Integer> logCounts = new HashMap<>();

    /** True if a segment was compacted after the backup's first snapshot. */
    private boolean isCutOutdated;

    private long copiedBytes;
    private int copiedFiles;

    private Backup(
            StoreFiles store,
            CommitKnowledge commits,
            BackupTarget target,
            SegmentReuseChecker reusable,
            BackupListener listener,
            InstantSource clock) {
        this.reusable = reusable;
        this.store = store;
        this.commits = commits;
        this.target = target;
        this.listener = listener;
        this.clock = clock;
        this.copier = new SegmentCopier(listener::onBytesRead);
    }

    /**
     * A backup's manifest, and the number and size of the segments that were newly copied.
     *
     * @param omittedEntries the log entries with events that were not known to be committed
     */
    public record Result(
            BackupManifest manifest, int copiedFiles, long copiedBytes, long omittedEntries) {}

    /** Creates a backup of a single server. */
    public static Result create(
            StoreFiles store, BackupTarget target, BackupListener listener, InstantSource clock)
            throws IOException {
        return create(store, new CommitKnowledge.SingleServer(), target, listener, clock);
    }

    /**
     * Creates a backup, unless the store has diverged from the newest backup in the target.
     *
     * @param target a locked target for this store
     * @throws IOException if the target is too small or cannot be written; existing backups are
     *     unchanged
     */
    public static Result create(
            StoreFiles store,
            CommitKnowledge commits,
            BackupTarget target,
            BackupListener listener,
            InstantSource clock)
            throws IOException {
        return create(store, commits, target, listener, clock, /* checksHistory= */ true);
    }

    /** Tests skip the check, to imitate targets in which old releases have mixed histories. */
    static Result create(
            StoreFiles store,
            CommitKnowledge commits,
            BackupTarget target,
            BackupListener listener,
            InstantSource clock,
            boolean checksHistory)
            throws IOException {
        Instant start = clock.instant();
        claim(target, store.device());
        Optional<UUID> loss = HistoryIdFile.LOSS.read(store.device());
        StoreLineage lineage = StoreLineageFile.ofDirectory(store.device(), store.metadata());
        List<BackupManifest> earlier = target.readContents().readable();
        SegmentReuseChecker reusable = new SegmentReuseChecker(target, listener);
        ColdStorageBypassDevice cold =
                new ColdStorageBypassDevice(store, target, reusable, earlier);
        StoreFiles files = StoreFiles.of(cold, store.metadata());
        if (checksHistory && !earlier.isEmpty()) {
            new BackupDivergenceCheck(files, target, reusable).run(earlier);
        }
        try (StoreFiles unpinned = PinnedSegmentDevice.of(files, _ -> false)) {
            Result result =
                    new Backup(unpinned, commits, target, reusable, listener, clock)
                            .copyAll(earlier, start);
            cold.recordColdCopies(result.manifest());
            String id = result.manifest().id();
            if (loss.isPresent() && !target.isAfterLoss(loss.get(), id)) {
                UndoneErasureTracker.recordAndReport(
                        target, result.manifest(), store.metadata().storeId(), Set.of(), listener);
            }
            if (commits instanceof CommitKnowledge.UnconfirmedNode) {
                target.markPartial(id); // first, so that a crash cannot make the backup complete
            }
            new BackupLineage(target).record(id, lineage);
            target.writeManifest(result.manifest());
            target.markFirstBackupAfterLoss(loss, id);
            return result;
        }
    }

    /** Reserves the locked target for one of the data directories that have its store id. */
    private static void claim(BackupTarget target, Device store) throws IOException {
        if (!CloneId.matches(store, target.device())) {
            target.requireNoBackupsOfClone(store);
            // Removes the files of a sibling's interrupted backup.
            var _ = new BackupPruner(target).prune(OptionalInt.empty());
            CloneId.ofStore(store).writeToTarget(target.device());
        }
    }

    private Result copyAll(List<BackupManifest> earlier, Instant start) throws IOException {
        for (BackupManifest manifest : earlier) {
            manifest.segments().stream()
                    .filter(copy -> copy.corruptions().isEmpty())
                    .forEach(copy -> intactCopies.put(copy.file(), copy));
        }
        reportOfflinePartitions();
        int fruitless = 0;
        while (true) {
            int sealedBefore = sealed.size();
            try {
                return attempt(start);
            } catch (ColdSegmentFile.ReplacedException e) {
                fruitless = sealed.size() > sealedBefore ? 0 : fruitless + 1;
                if (fruitless == MAX_FRUITLESS_ATTEMPTS) {
                    throw new IOException(
                            e.getMessage() + ": run the backup again after the compaction", e);
                }
            }
        }
    }

    private Result attempt(Instant start) throws IOException {
        isCutOutdated = false;
        recordGenerations();
        BackupCut cut = BackupCut.of(store);
        requireDiskSpace(store, cut);
        for (CutSegment segment : cut.segments()) {
            if (!segment.isLast() && !sealed.containsKey(segment.id().dataFile())) {
                sealed.put(segment.id().dataFile(), copyOf(store, segment));
            }
        }
        try (StoreFiles pinned = PinnedSegmentDevice.of(store, path -> !sealed.containsKey(path))) {
            for (CutSegment segment : cut.segments()) {
                if (segment.isLast()) {
                    checkGeneration(pinned, segment.id());
                }
            }
            if (isCutOutdated) {
                cut = BackupCut.of(pinned);
                requireDiskSpace(pinned, cut);
            }
            return finish(pinned, cut, start);
        }
    }

    /**
     * Throws if a copy is from before a partition was removed, and so does not fit later segments.
     */
    private void requireSameLogs() throws IOException {
        for (Map.Entry<SegmentId, Integer> before : logCounts.entrySet()) {
            if (logCountOf(store, before.getKey()) < before.getValue()) {
                throw new IOException(
                        "the node removed partitions during the backup: run the backup again");
            }
        }
    }

    /** Returns the number of partitions in a segment's checkpoint; 0 if it is unreadable. */
    private static int logCountOf(StoreFiles files, SegmentId id) {
        try {
            return files.checkpoint(id).map(List::size).orElse(0);
        } catch (IOException _) { // the copy step reports the error
            return 0;
        }
    }

    private void recordGenerations() throws IOException {
        for (int bucketId = 0; bucketId < store.metadata().bucketCount(); bucketId++) {
            for (SegmentFile file : store.segments(bucketId)) {
                generations.put(file.id(), generationOf(store, file.id()));
                if (store.metadata().features().contains(FormatFeatures.REPLICAS)) {
                    logCounts.putIfAbsent(file.id(), logCountOf(store, file.id()));
                }
            }
        }
    }

    private static long generationOf(StoreFiles files, SegmentId id) {
        try {
            return files.lastCompactionNanos(id);
        } catch (IOException _) { // the copy step will report the error
            return 0;
        }
    }

    private void checkGeneration(StoreFiles pinned, SegmentId id) {
        long generation = generationOf(pinned, id);
        isCutOutdated |= generation != 0 && generation != generations.getOrDefault(id, 0L);
    }

    /** Rereads {@code meta.json}, because a running server may have added features to it. */
    private StoreMetadata currentMeta() throws IOException {
        return StoreMetadata.readIfIntact(store.device()).orElse(store.metadata());
    }

    /** Copies the remaining segments of the final snapshot, and creates the manifest. */
    private Result finish(StoreFiles pinned, BackupCut cut, Instant start) throws IOException {
        List<SegmentCopy> copies = new ArrayList<>();
        for (CutSegment segment : cut.segments()) {
            SegmentCopy copy = sealed.get(segment.id().dataFile());
            copies.add(copy == null ? copyOf(pinned, segment) : copy);
        }
        for (int bucketId : new TreeSet<>(copies.stream().map(SegmentCopy::bucketId).toList())) {
            target.device().syncDirectory(target.segmentsDirectory(bucketId));
        }
        List<UncommittedTail> tails =
                commits instanceof CommitKnowledge.SingleServer
                        ? List.of()
                        : cut.uncommittedTails(pinned, commits::committedEnd);
        BackupManifest manifest =
                BackupManifest.of(
                        target.nextId(start),
                        currentMeta(),
                        clock.instant().toString(),
                        cut.isOfOneInstant() && tails.isEmpty(),
                        copies,
                        cut.partitionsWithout(tails));
        requireSameLogs();
        long omittedEntries = tails.stream().mapToLong(UncommittedTail::entries).sum();
        return new Result(manifest, copiedFiles, copiedBytes, omittedEntries);
    }

    private void requireDiskSpace(StoreFiles files, BackupCut cut) throws IOException {
        long needed = 0;
        for (CutSegment segment : cut.segments()) {
            if (!sealed.containsKey(segment.id().dataFile())
                    && target.logLengthOf(pathOf(files, segment)) != segment.end()) {
                needed += packedBytes(files, segment).orElse(segment.end());
            }
        }
        listener.onBytesPlanned(copiedBytes + needed);
        long usable = target.device().usableBytes();
        if (needed + RESERVED_BYTES > usable) {
            throw new IOException(
                    "not enough disk space in %s: the backup needs %,d bytes, but only %,d are free"
                            .formatted(
                                    target.device().describe(""), needed + RESERVED_BYTES, usable));
        }
    }

    /** Returns the path of the segment's existing copy in the target, or else of a new copy. */
    private String pathOf(StoreFiles files, CutSegment segment) throws IOException {
        String plain = pathOf(target, segment.id(), segment.identity());
        String packed = plain.replace(".evts", BackupTarget.PACKED_SUFFIX);
        if (segment.file().kind() == Kind.OPEN || hasCopy(plain)) {
            return plain;
        }
        return hasCopy(packed) || packedBytes(files, segment).isPresent() ? packed : plain;
    }

    private boolean hasCopy(String path) throws IOException {
        SegmentCopy listed = intactCopies.get(path);
        return target.device().exists(path) && (listed == null || reusable.isReusable(listed));
    }

    /** Returns the file length if the segment is packed and can be copied without unpacking. */
    private static OptionalLong packedBytes(StoreFiles files, CutSegment segment)
            throws IOException {
        try (DeviceFile source = files.device().openForReading(segment.id().dataFile())) {
            return staysPacked(segment, source)
                    ? OptionalLong.of(source.physicalFile().size())
                    : OptionalLong.empty();
        } catch (NoSuchFileException | FileNotFoundException _) {
            return OptionalLong.empty();
        }
    }

    /** Returns true if the copy can stay packed. The last segment cannot: it takes appends. */
    private static boolean staysPacked(CutSegment segment, DeviceFile source) throws IOException {
        return source.isPacked()
                && BackupTarget.logLengthBytes(source) == segment.end()
                && !segment.isLast();
    }

    /** Returns the path in the target for a copy of a segment with the given identity hash. */
    static String pathOf(BackupTarget target, SegmentId id, String identity) throws IOException {
        return target.segmentsDirectory(id.bucketId())
                + "/"
                + BackupDirectoryLayout.segmentCopyFileName(id.segmentNumber(), identity);
    }

    private SegmentCopy copyOf(StoreFiles files, CutSegment segment) throws IOException {
        String path = pathOf(files, segment);
        SegmentCopy listed = intactCopies.get(path);
        if (listed != null && reusable.isReusable(listed)) {
            reportCorruption(segment);
            return listed;
        }
        if (listed == null && target.logLengthOf(path) == segment.end()) {
            Optional<SegmentCopy> found = reuseOrphanedCopy(segment, path);
            if (found.isPresent()) {
                reportCorruption(segment);
                return found.get();
            }
        }
        if (segment.file().kind() == Kind.MISSING) {
            return missing(segment);
        }
        // Take name and contents from one open file: later backups trust the name's generation.
        try (StoreFiles pinned = PinnedSegmentDevice.of(files, segment.id().dataFile()::equals)) {
            checkGeneration(pinned, segment.id());
            return copy(pinned, segment.in(pinned), path);
        } catch (NoSuchFileException | FileNotFoundException _) {
            return missing(segment);
        }
    }

    /** Reports offline partitions, whose corrupt segments may be reused and thus never read. */
    private void reportOfflinePartitions() throws IOException {
        for (int bucketId = 0; bucketId < store.metadata().bucketCount(); bucketId++) {
            store.corruptionByPartition(bucketId)
                    .forEach((partitionId, corruption) ->
                            listener.onCorruption(
                                    "partition %d is offline: %s"
                                            .formatted(partitionId, corruption)));
        }
    }

    /** Reports corruption in the store's segment even though the target has an intact copy. */
    private void reportCorruption(CutSegment segment) {
        segment.corruptions().forEach(corruption -> listener.onCorruption(corruption.problem()));
        if (segment.file().kind() == Kind.MISSING) {
            listener.onCorruption(store.describe(segment.id().dataFile()) + " is missing");
        }
    }

    private Optional<SegmentCopy> reuseOrphanedCopy(CutSegment segment, String path)
            throws IOException {
        if (!verifyCopy(segment, path).isEmpty()) {
            return Optional.empty();
        }
        try (DeviceFile file = target.device().openForReading(path)) {
            return Optional.of(
                    SegmentCopy.of(segment.id(), path, segment.end(), Sha256.of(file), List.of()));
        }
    }

    private SegmentCopy missing(CutSegment segment) {
        SegmentId id = segment.id();
        String problem = store.describe(id.dataFile()) + " is missing";
        listener.onCorruption(problem);
        return SegmentCopy.of(id, "", 0, "", List.of(problem));
    }

    private SegmentCopy copy(StoreFiles pinned, CutSegment segment, String path)
            throws IOException {
        Device device = target.device();
        String temporaryPath = path + AtomicFile.TEMPORARY_SUFFIX;
        SegmentCopier.Copied copied;
        long length;
        boolean isPacked;
        try (DeviceFile source = pinned.device().openForReading(segment.id().dataFile())) {
            isPacked = staysPacked(segment, source);
            length = isPacked ? source.physicalFile().size() : segment.end();
            copied =
                    copier.copy(
                            isPacked ? source.physicalFile() : source,
                            length,
                            device,
                            temporaryPath);
        } catch (ColdSegmentFile.ReplacedException e) {
            device.delete(temporaryPath);
            throw e;
        }
        Set<String> found = new LinkedHashSet<>(copied.problems());
        found.addAll(verifyCopy(segment, temporaryPath));
        segment.corruptions()
                .forEach(corruption -> found.add(corruption.problem())); // such as a truncation
        List<String> corruptions = List.copyOf(found);
        corruptions.forEach(listener::onCorruption);
        // The segment may have been compacted since its path was chosen.
        String mark = corruptions.isEmpty() ? "" : "-damaged-" + copied.sha256().substring(0, 8);
        String suffix = mark + (isPacked ? BackupTarget.PACKED_SUFFIX : ".evts");
        String name = pathOf(target, segment.id(), segment.identity()).replace(".evts", suffix);
        device.rename(temporaryPath, name);
        copiedFiles++;
        copiedBytes += length;
        return SegmentCopy.of(segment.id(), name, segment.end(), copied.sha256(), corruptions);
    }

    private List<String> verifyCopy(CutSegment segment, String path) throws IOException {
        SegmentId id = segment.id();
        return SegmentVerifier.verify(
                target.device(), path, id, store.describe(id.dataFile()), segment.end());
    }
}
