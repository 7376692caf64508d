package io.sierra.backup.repair;

import io.sierra.backup.BackupListener;
import io.sierra.backup.SegmentCopier;
import io.sierra.backup.repair.RepairPlan.BadIndex;
import io.sierra.backup.repair.RepairPlan.SegmentRepair;
import io.sierra.backup.restore.PendingJumps;
import io.sierra.backup.restore.RestoreSettings;
import io.sierra.backup.restore.SegmentRestorePipeline;
import io.sierra.storage.archive.ArchiveIntentLog;
import io.sierra.storage.bucket.BucketReindexer;
import io.sierra.storage.bucket.CorruptionRecord;
import io.sierra.storage.catalogue.Catalogue;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.compaction.CompactionCheckpoint;
import io.sierra.storage.index.OfflineIndexFileManager;
import io.sierra.storage.index.RecoveryBookmarkFiles;
import io.sierra.storage.index.SegmentRange;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.meta.BackupDirectoryLayout;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Applies a {@link RepairPlan} to the files of a stopped store. The process may be killed at any
 * step; a new plan then does the remaining work.
 *
 * <ol>
 *   <li>Save the report and the files to be replaced in a new directory.
 *   <li>Rewrite {@code meta.json} if necessary, since no server opens the store without it.
 *   <li>Mark the affected partitions as offline, in case a server starts before the repair ends.
 *   <li>Delete the indexes that will not match the repaired segments: startup rebuilds a missing
 *       index, but would trust one that lacks events. Indexes of segments with accepted losses stay
 *       until those segments are written, as they may be the only record of the lost versions.
 *   <li>Write each segment as a new file, sync it and rename it into place, oldest first, after
 *       doing the same for {@link RepairPlan#beforehand}. {@link RepairDiskSpaceManager} frees the
 *       space for each write.
 *   <li>Clear the offline marks of all partitions that are now intact.
 *   <li>Rebuild the indexes.
 * </ol>
 */
public final class RepairExecutor {
    private static final DateTimeFormatter SAVE_DIRECTORY_NAME =
            DateTimeFormatter.ofPattern("'repair-'uuuu-MM-dd'T'HH-mm-ss.SSS'Z'")
                    .withZone(ZoneOffset.UTC);

    private static final int INDEX_FILES_PER_SEGMENT = 3;

    private final StoreFiles store;
    private final Device device;
    private final RepairPlan plan;
    private final String saveDir;
    private final LongConsumer doneBytes;
    private final SegmentCopier copier;

    private RepairExecutor(
            StoreFiles store, RepairPlan plan, String saveDir, LongConsumer doneBytes) {
        this.store = store;
        this.device = store.device();
        this.plan = plan;
        this.saveDir = saveDir;
        this.doneBytes = doneBytes;
        this.copier = new SegmentCopier(doneBytes);
    }

    /** Estimates the total bytes that {@link #execute} will report as done. */
    public static long plannedBytes(StoreFiles store, RepairPlan plan) throws IOException {
        RepairExecutor run = new RepairExecutor(store, plan, /* saveDir= */ "", _ -> {});
        long bytes = run.copiedBytes();
        for (Map.Entry<Integer, NavigableSet<Integer>> bucket :
                run.segmentsOfBadIndexes().entrySet()) {
            for (int number : bucket.getValue()) {
                bytes += run.dataBytes(store.segmentId(bucket.getKey(), number));
            }
        }
        return bytes;
    }

    /**
     * Repairs a store, and compresses and archives its segments while disk space is short.
     *
     * @param store the locked store, unchanged since the plan was made
     * @param now the time that names the directory for the replaced files
     * @param listener receives each further number of bytes copied or read for an index
     * @return the directory with the replaced files, relative to the data directory
     * @throws IOException if there is not enough disk space, or the disk fails
     */
    public static String execute(
            StoreFiles store,
            RepairPlan plan,
            Instant now,
            RestoreSettings settings,
            BackupListener listener)
            throws IOException {
        Instant time = now;
        while (store.device().exists(SAVE_DIRECTORY_NAME.format(time))) {
            time = time.plusMillis(1);
        }
        RepairExecutor run =
                new RepairExecutor(
                        store, plan, SAVE_DIRECTORY_NAME.format(time), listener::onBytesRead);
        for (SegmentRepair last : run.lastSegmentsOfMissingBuckets()) {
            run.saveRemains(last.id().bucketId());
        }
        try (RepairDiskSpaceManager space =
                new RepairDiskSpaceManager(store, plan, settings, listener)) {
            run.execute(space);
        }
        return run.saveDir;
    }

    private void execute(RepairDiskSpaceManager space) throws IOException {
        deleteUnfinishedCopies();
        requireDiskSpace(space);
        device.createDirectories(saveDir);
        RepairReport report = new RepairReport(store, plan);
        AtomicFile.writeText(
                device, saveDir + "/report.txt", String.join("\n", report.lines()) + "\n");
        AtomicFile.write(device, saveDir + "/report.json", report.toJson());
        if (plan.restoresMeta()) {
            saveMeta();
        }
        for (SegmentRepair segment : plan.segments()) {
            saveCopy(segment.id().directory(), "data.evts");
            if (segment.hasAcceptedLoss()) {
                saveIndexes(segment.id().directory());
            }
        }
        for (int bucketId : plan.backInService().keySet()) {
            saveCopy(SegmentId.bucketDirectory(bucketId), "damage.json");
            Catalogue.delete(device, bucketId); // it may lack restored events
        }
        if (plan.restoresMeta()) {
            store.metadata().write(device);
        }
        for (int bucketId : plan.unfinished().keySet()) {
            markOffline(bucketId);
        }
        for (SegmentRepair last : lastSegmentsOfMissingBuckets()) {
            replace(last, space); // first, or an interrupted repair would leave a shorter log
        }
        Map<Integer, NavigableSet<Integer>> indexes = segmentsOfBadIndexes();
        deleteIndexes(indexes, /* ofAcceptedLosses= */ false);
        for (SegmentRepair segment : plan.beforehand()) {
            replace(segment, space);
        }
        for (SegmentRepair segment : oldestFirst()) {
            replace(segment, space);
            space.onRepaired(segment.id());
        }
        deleteIndexes(indexes, /* ofAcceptedLosses= */ true);
        deletePartialIndexes();
        PendingJumps.appendAfterRepair(device, store.metadata()); // while they are still offline
        for (int bucketId = 0; bucketId < store.metadata().bucketCount(); bucketId++) {
            clearOfflineMarks(bucketId);
        }
        rebuildIndexes(indexes, space);
        space.finish();
    }

    private List<SegmentRepair> lastSegmentsOfMissingBuckets() throws IOException {
        Map<Integer, SegmentRepair> lastSegments = new TreeMap<>();
        plan.segments().forEach(segment -> lastSegments.put(segment.id().bucketId(), segment));
        List<SegmentRepair> ofMissingBuckets = new ArrayList<>();
        for (SegmentRepair last : lastSegments.values()) {
            if (store.isBucketMissing(last.id().bucketId())) {
                ofMissingBuckets.add(last);
            }
        }
        return ofMissingBuckets;
    }

    /** Moves the remaining files of a missing bucket away, because they describe the lost log. */
    private void saveRemains(int bucketId) throws IOException {
        String directory = SegmentId.bucketDirectory(bucketId);
        device.createDirectories(directory);
        device.createDirectories(saveDir + "/" + directory);
        for (String name : device.list(directory)) {
            device.rename(directory + "/" + name, saveDir + "/" + directory + "/" + name);
        }
        device.syncDirectory(saveDir + "/" + directory);
        device.syncDirectory(directory);
    }

    private List<SegmentRepair> oldestFirst() {
        return plan.segments().stream()
                .sorted(
                        Comparator.comparing(
                                SegmentRepair::id, SegmentRestorePipeline.OLDEST_FIRST))
                .toList();
    }

    /** Frees the space of the files that interrupted repairs were writing. */
    private void deleteUnfinishedCopies() throws IOException {
        for (String name : device.list("")) {
            if (BackupDirectoryLayout.isRepairDirectory(name)) {
                for (SegmentRepair segment : plan.segments()) {
                    device.delete(unfinishedCopy(name, segment));
                }
            }
        }
    }

    private static String unfinishedCopy(String saveDirectory, SegmentRepair segment) {
        return saveDirectory + "/" + segment.id().dataFile() + ".repaired";
    }

    private Set<Integer> repairedBuckets() {
        Set<Integer> buckets = new TreeSet<>(plan.backInService().keySet());
        plan.segments().forEach(segment -> buckets.add(segment.id().bucketId()));
        return buckets;
    }

    /** Deletes the partial indexes, which no check compares and which may lack restored events. */
    private void deletePartialIndexes() throws IOException {
        for (int bucketId : repairedBuckets()) {
            OfflineIndexFileManager.deletePartIndexes(device, SegmentId.bucketDirectory(bucketId));
        }
    }

    /** Returns the size of the repaired segments, and of the saved copies of their old files. */
    private long copiedBytes() throws IOException {
        long bytes = 0;
        for (SegmentRepair segment : plan.segments()) { // includes plan.beforehand()
            bytes += repairedBytes(segment) + savedBytes(segment);
        }
        return bytes;
    }

    private long repairedBytes(SegmentRepair segment) throws IOException {
        try (DeviceFile file = open(segment)) {
            return file.size();
        }
    }

    private long savedBytes(SegmentRepair segment) throws IOException {
        String path = segment.id().dataFile();
        if (!device.exists(path)) {
            return 0;
        }
        try (DeviceFile file = device.openForReading(path)) {
            return contentsToSave(file).size();
        }
    }

    /** Decoding would drop the bytes of corrupt records. */
    private static DeviceFile contentsToSave(DeviceFile file) {
        return file.compressedSegment() == null ? file : file.physicalFile();
    }

    private long dataBytes(SegmentId segment) throws IOException {
        return device.exists(segment.dataFile()) ? store.lengthOf(segment.dataFile()) : 0;
    }

    /** The saved files stay on the local disk, which must also hold one repaired segment. */
    private void requireDiskSpace(RepairDiskSpaceManager space) throws IOException {
        space.requireFit(copiedBytes());
        long savedBytes = 0;
        long largestBytes = 0;
        for (SegmentRepair segment : plan.segments()) {
            savedBytes += savedBytes(segment);
            largestBytes = Math.max(largestBytes, repairedBytes(segment));
        }
        space.await(savedBytes + largestBytes);
    }

    private PatchedFile open(SegmentRepair segment) throws IOException {
        String path = segment.id().dataFile();
        return new PatchedFile(
                device.describe(path),
                device.exists(path) ? device.openForReading(path) : null,
                segment.patches());
    }

    private void saveMeta() throws IOException {
        if (device.exists(StoreMetadata.PATH)) {
            try (DeviceFile source = device.openForReading(StoreMetadata.PATH)) {
                copier.copy(source, source.size(), device, saveDir + "/" + StoreMetadata.PATH);
            }
            device.syncDirectory(saveDir);
        }
    }

    private void saveIndexes(String directory) throws IOException {
        for (String name : device.list(directory)) {
            if (name.endsWith("idx")) {
                saveCopy(directory, name);
            }
        }
    }

    /** Saves a copy of a file before it is changed; unreadable bytes become zeros. */
    private void saveCopy(String directory, String name) throws IOException {
        String path = directory + "/" + name;
        if (!device.exists(path)) {
            return;
        }
        device.createDirectories(saveDir + "/" + directory);
        try (DeviceFile file = device.openForReading(path)) {
            DeviceFile source = contentsToSave(file);
            copier.copy(source, source.size(), device, saveDir + "/" + path);
        }
        device.syncDirectory(saveDir + "/" + directory);
    }

    private Map<Integer, NavigableSet<Integer>> segmentsOfBadIndexes() throws IOException {
        Map<Integer, NavigableSet<Integer>> segments = new TreeMap<>();
        for (BadIndex index : plan.badIndexes()) {
            NavigableSet<Integer> ofBucket =
                    segments.computeIfAbsent(index.bucketId(), _ -> new TreeSet<>());
            IntStream.rangeClosed(index.firstSegment(), index.lastSegment()).forEach(ofBucket::add);
        }
        addSegmentsWithAcceptedLosses(segments);
        addSegmentsIndexedInParts(segments);
        for (Map.Entry<Integer, NavigableSet<Integer>> bucket : segments.entrySet()) {
            addRestOfRuns(bucket.getKey(), bucket.getValue());
            addMissing(bucket.getKey(), bucket.getValue());
        }
        return segments;
    }

    /** Marks segments with accepted losses for reindexing, even if their indexes verify. */
    private void addSegmentsWithAcceptedLosses(Map<Integer, NavigableSet<Integer>> segments)
            throws IOException {
        for (SegmentRepair repair : plan.segments()) {
            if (repair.hasAcceptedLoss()) {
                SegmentId id = repair.id();
                NavigableSet<Integer> ofBucket =
                        segments.computeIfAbsent(id.bucketId(), _ -> new TreeSet<>());
                List<SegmentFile> found = store.segments(id.bucketId());
                if (id.segmentNumber() < found.size() - 1 // the last one has no index
                        && found.get(id.segmentNumber()).hasSuccessor()) {
                    ofBucket.add(id.segmentNumber());
                }
            }
        }
    }

    /** Adds the sealed segments that {@link #deletePartialIndexes} would leave without an index. */
    private void addSegmentsIndexedInParts(Map<Integer, NavigableSet<Integer>> segments)
            throws IOException {
        for (int bucketId : repairedBuckets()) {
            String directory = SegmentId.bucketDirectory(bucketId);
            for (SegmentFile segment : store.segments(bucketId)) {
                int number = segment.id().segmentNumber();
                if (segment.hasSuccessor()
                        && runOf(bucketId, number).isEmpty()
                        && new RecoveryBookmarkFiles(device, directory, number).hasPartFiles()) {
                    segments.computeIfAbsent(bucketId, _ -> new TreeSet<>()).add(number);
                }
            }
        }
    }

    /** Marks the other segments of affected merged indexes for reindexing too. */
    private void addRestOfRuns(int bucketId, NavigableSet<Integer> segments) throws IOException {
        for (int number : List.copyOf(segments)) {
            runOf(bucketId, number)
                    .ifPresent(run ->
                            IntStream.rangeClosed(run.first(), run.last()).forEach(segments::add));
        }
        segments.tailSet(store.segments(bucketId).size() - 1).clear(); // the last one has no index
    }

    private Optional<SegmentRange> runOf(int bucketId, int number) throws IOException {
        return OfflineIndexFileManager.mergedIndexRangeOf(
                device, SegmentId.bucketDirectory(bucketId), number);
    }

    /** Adds missing indexes before the last rebuilt one: only trailing indexes may be absent. */
    private void addMissing(int bucketId, NavigableSet<Integer> segments) throws IOException {
        int last = segments.isEmpty() ? -1 : segments.last();
        for (SegmentFile segment : store.segments(bucketId)) {
            int number = segment.id().segmentNumber();
            if (number < last
                    && segment.indexFiles().size() < INDEX_FILES_PER_SEGMENT
                    && runOf(bucketId, number).isEmpty()) {
                segments.add(number);
            }
        }
    }

    private void deleteIndexes(
            Map<Integer, NavigableSet<Integer>> segments, boolean ofAcceptedLosses)
            throws IOException {
        for (Map.Entry<Integer, NavigableSet<Integer>> bucket : segments.entrySet()) {
            int bucketId = bucket.getKey();
            // Keep a run that records lost versions until the segment itself records them.
            Predicate<SegmentRange> isDue =
                    run ->
                            !bucket.getValue().subSet(run.first(), run.last() + 1).isEmpty()
                                    && (ofAcceptedLosses || !hasAcceptedLoss(bucketId, run));
            try (BucketReindexer reindex = newReindex(bucketId)) {
                reindex.deleteMergedIndexes(isDue);
            }
            for (int number : bucket.getValue()) {
                SegmentId id = store.segmentId(bucket.getKey(), number);
                if (hasAcceptedLoss(id) == ofAcceptedLosses) {
                    deleteIndexes(id.directory());
                }
            }
        }
    }

    private void deleteIndexes(String directory) throws IOException {
        device.createDirectories(directory); // the whole directory may be missing
        for (String name : device.list(directory)) {
            if (name.endsWith("idx")) {
                device.delete(directory + "/" + name);
            }
        }
        device.syncDirectory(directory);
    }

    private boolean hasAcceptedLoss(SegmentId id) {
        return plan.segments().stream()
                .anyMatch(segment -> segment.id().equals(id) && segment.hasAcceptedLoss());
    }

    private boolean hasAcceptedLoss(int bucketId, SegmentRange run) {
        return IntStream.rangeClosed(run.first(), run.last())
                .anyMatch(number -> hasAcceptedLoss(store.segmentId(bucketId, number)));
    }

    private BucketReindexer newReindex(int bucketId) throws IOException {
        return new BucketReindexer(
                device, store.metadata().storeId(), bucketId, store.partitionIds(bucketId));
    }

    private void replace(SegmentRepair segment, RepairDiskSpaceManager space) throws IOException {
        space.await(repairedBytes(segment));
        Catalogue.delete(device, segment.id().bucketId()); // it may lack restored events
        CompactionCheckpoint.delete(device, segment.id().bucketId()); // a copy may have erased data
        String directory = segment.id().directory();
        String repaired = unfinishedCopy(saveDir, segment);
        device.createDirectories(saveDir + "/" + directory);
        device.createDirectories(directory);
        try (PatchedFile source = open(segment)) {
            List<String> problems = copier.copy(source, source.size(), device, repaired).problems();
            if (!problems.isEmpty()) {
                throw new IOException(problems.getFirst());
            }
        }
        ArchiveIntentLog.recordReplaceIntent(
                device, segment.id()); // startup deletes the archived copy
        device.rename(repaired, segment.id().dataFile());
        device.syncDirectory(directory);
        device.syncDirectory(saveDir + "/" + directory);
    }

    private void markOffline(int bucketId) throws IOException {
        CorruptionRecord corruption =
                CorruptionRecord.read(device, bucketId, store.partitionIds(bucketId));
        for (int partitionId : partitions(plan.unfinished(), bucketId)) {
            corruption.add(
                    partitionId, "the repair was interrupted; run the same repair command again");
        }
        corruption.save();
    }

    private void clearOfflineMarks(int bucketId) throws IOException {
        CorruptionRecord corruption =
                CorruptionRecord.read(device, bucketId, store.partitionIds(bucketId));
        Set<Integer> left = new HashSet<>(corruption.corruptionByPartition().keySet());
        left.removeAll(partitions(plan.backInService(), bucketId));
        left.removeAll(partitions(plan.unfinished(), bucketId));
        corruption.retainOnly(left);
        corruption.save();
    }

    private static Set<Integer> partitions(
            Map<Integer, NavigableSet<Integer>> byBucket, int bucketId) {
        return byBucket.getOrDefault(bucketId, Collections.emptyNavigableSet());
    }

    private void rebuildIndexes(
            Map<Integer, NavigableSet<Integer>> segments, RepairDiskSpaceManager space)
            throws IOException {
        for (Map.Entry<Integer, NavigableSet<Integer>> bucket : segments.entrySet()) {
            try (BucketReindexer reindex = newReindex(bucket.getKey())) {
                for (int number : bucket.getValue()) {
                    space.await(0);
                    reindex.rebuild(number);
                    doneBytes.accept(dataBytes(store.segmentId(bucket.getKey(), number)));
                }
            }
        }
    }
}
