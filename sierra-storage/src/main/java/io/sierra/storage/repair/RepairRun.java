package io.sierra.storage.repair;

import io.sierra.storage.MetaFile;
import io.sierra.storage.backup.SegmentCopier;
import io.sierra.storage.bucket.ArchiveNotes;
import io.sierra.storage.bucket.DamageNotes;
import io.sierra.storage.bucket.EraseNotes;
import io.sierra.storage.bucket.Reindex;
import io.sierra.storage.catalogue.Catalogue;
import io.sierra.storage.check.SegmentFile;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.index.Bookmarks;
import io.sierra.storage.index.IndexFiles;
import io.sierra.storage.index.SegmentRange;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.repair.RepairPlan.BadIndex;
import io.sierra.storage.repair.RepairPlan.SegmentRepair;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Collections;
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
 * Carries out a plan. It may be killed at any time, and a new plan then goes on with what is left:
 *
 * <ol>
 *   <li>The report and the files that are replaced are copied to a directory of their own.
 *   <li>{@code meta.json} is written again if it has to be: no server opens the store without it.
 *   <li>Partitions for which segments are replaced are noted as damaged: a server that is started
 *       before the repair is completed has them out of service.
 *   <li>Indexes that do not fit the repaired segments are deleted. A start makes missing ones
 *       again; it would believe one that lacks events. Those of segments in which a loss is
 *       accepted stay until all of these have been written: nothing else may know which versions of
 *       streams are lost.
 *   <li>Each segment is written as a new file there, synced, and given its name, oldest first.
 *       Before that, in the same way, come the parts that the plan wants first.
 *   <li>These notes are dropped, and those of partitions that are whole now.
 *   <li>The indexes are made again.
 * </ol>
 */
public final class RepairRun {
    private static final DateTimeFormatter NAME =
            DateTimeFormatter.ofPattern("'repair-'uuuu-MM-dd'T'HH-mm-ss.SSS'Z'")
                    .withZone(ZoneOffset.UTC);

    /** Number of index files of a segment. */
    private static final int INDEX_FILES = 3;

    private final StoreFiles store;
    private final Device device;
    private final RepairPlan plan;
    private final String side;
    private final LongConsumer doneBytes;
    private final SegmentCopier copier;

    private RepairRun(StoreFiles store, RepairPlan plan, String side, LongConsumer doneBytes) {
        this.store = store;
        this.device = store.device();
        this.plan = plan;
        this.side = side;
        this.doneBytes = doneBytes;
        this.copier = new SegmentCopier(doneBytes);
    }

    /** Estimate of the bytes that {@link #carryOut} will tell to be done. */
    public static long plannedBytes(StoreFiles store, RepairPlan plan) throws IOException {
        RepairRun run = new RepairRun(store, plan, /* side= */ "", _ -> {});
        long bytes = run.copiedBytes();
        for (Map.Entry<Integer, NavigableSet<Integer>> bucket :
                run.segmentsOfBadIndexes().entrySet()) {
            for (int number : bucket.getValue()) {
                bytes += run.dataBytes(store.segment(bucket.getKey(), number));
            }
        }
        return bytes;
    }

    /**
     * Repairs a store.
     *
     * @param store with its lock, unchanged since the plan was made
     * @param now names the directory
     * @param doneBytes is told how many bytes were copied, or read for an index, since it was told
     *     last
     * @return the directory, relative to the store's, with what was replaced
     * @throws IOException if there is not enough room, or the disk fails
     */
    public static String carryOut(
            StoreFiles store, RepairPlan plan, Instant now, LongConsumer doneBytes)
            throws IOException {
        Instant time = now;
        while (store.device().exists(NAME.format(time))) {
            time = time.plusMillis(1);
        }
        RepairRun run = new RepairRun(store, plan, NAME.format(time), doneBytes);
        run.carryOut();
        return run.side;
    }

    private void carryOut() throws IOException {
        requireRoom();
        device.createDirectories(side);
        RepairReport report = new RepairReport(store, plan);
        AtomicFile.write(
                device,
                side + "/report.txt",
                (String.join("\n", report.lines()) + "\n").getBytes(StandardCharsets.UTF_8));
        AtomicFile.write(device, side + "/report.json", report.toJson());
        if (plan.restoresMeta()) {
            keepMeta();
        }
        for (SegmentRepair segment : plan.segments()) {
            keep(segment.id().directory(), "data.evts");
            if (segment.hasAcceptedLoss()) {
                keepIndexes(segment.id().directory());
            }
        }
        for (int bucketId : plan.backInService().keySet()) {
            keep(SegmentId.bucketDirectory(bucketId), "damage.json");
            Catalogue.delete(device, bucketId); // it may lack events that can be read again
        }
        if (plan.restoresMeta()) {
            store.meta().write(device);
        }
        for (int bucketId : plan.unfinished().keySet()) {
            noteUnfinished(bucketId);
        }
        Map<Integer, NavigableSet<Integer>> indexes = segmentsOfBadIndexes();
        deleteIndexes(indexes, /* ofAcceptedLosses= */ false);
        for (SegmentRepair segment : plan.beforehand()) {
            replace(segment);
        }
        for (SegmentRepair segment : plan.segments()) {
            replace(segment);
        }
        deleteIndexes(indexes, /* ofAcceptedLosses= */ true);
        deleteParts();
        for (int bucketId = 0; bucketId < store.meta().bucketCount(); bucketId++) {
            dropNotes(bucketId);
        }
        makeIndexes(indexes);
    }

    private Set<Integer> repairedBuckets() {
        Set<Integer> buckets = new TreeSet<>(plan.backInService().keySet());
        plan.segments().forEach(segment -> buckets.add(segment.id().bucketId()));
        return buckets;
    }

    /** Deletes tables that no check compares: they may lack events that can be read again. */
    private void deleteParts() throws IOException {
        for (int bucketId : repairedBuckets()) {
            IndexFiles.deleteParts(device, SegmentId.bucketDirectory(bucketId));
        }
    }

    /** Bytes of the segments that are replaced, once written and once kept. */
    private long copiedBytes() throws IOException {
        long bytes = 0;
        for (SegmentRepair segment : plan.segments()) { // those beforehand are parts of these
            try (DeviceFile file = open(segment)) {
                bytes += 2 * file.size();
            }
        }
        return bytes;
    }

    private long dataBytes(SegmentId segment) throws IOException {
        return device.exists(segment.dataFile()) ? store.lengthOf(segment.dataFile()) : 0;
    }

    private void requireRoom() throws IOException {
        long needed = copiedBytes();
        long usable = device.usableBytes();
        if (needed > usable) {
            throw new IOException(
                    "not enough disk space in %s: the repair needs %,d bytes, half of them to save the replaced files, but only %,d are free"
                            .formatted(device.describe(""), needed, usable));
        }
    }

    private PatchedFile open(SegmentRepair segment) throws IOException {
        String path = segment.id().dataFile();
        return new PatchedFile(
                device.describe(path),
                device.exists(path) ? device.openForReading(path) : null,
                segment.patches());
    }

    private void keepMeta() throws IOException {
        if (device.exists(MetaFile.PATH)) {
            try (DeviceFile source = device.openForReading(MetaFile.PATH)) {
                copier.copy(source, source.size(), device, side + "/" + MetaFile.PATH);
            }
            device.syncDirectory(side);
        }
    }

    private void keepIndexes(String directory) throws IOException {
        for (String name : device.list(directory)) {
            if (name.endsWith("idx")) {
                keep(directory, name);
            }
        }
    }

    /** Copies a file as it is; bytes that the disk cannot read are zero there. */
    private void keep(String directory, String name) throws IOException {
        String path = directory + "/" + name;
        if (!device.exists(path)) {
            return;
        }
        device.createDirectories(side + "/" + directory);
        try (DeviceFile source = device.openForReading(path)) {
            copier.copy(source, source.size(), device, side + "/" + path);
        }
        device.syncDirectory(side + "/" + directory);
    }

    private Map<Integer, NavigableSet<Integer>> segmentsOfBadIndexes() throws IOException {
        Map<Integer, NavigableSet<Integer>> segments = new TreeMap<>();
        for (BadIndex index : plan.badIndexes()) {
            NavigableSet<Integer> ofBucket =
                    segments.computeIfAbsent(index.bucketId(), _ -> new TreeSet<>());
            IntStream.rangeClosed(index.firstSegment(), index.lastSegment()).forEach(ofBucket::add);
        }
        addThoseOfAcceptedLosses(segments);
        addSegmentsIndexedInParts(segments);
        for (Map.Entry<Integer, NavigableSet<Integer>> bucket : segments.entrySet()) {
            addRestOfRuns(bucket.getKey(), bucket.getValue());
            addMissing(bucket.getKey(), bucket.getValue());
        }
        return segments;
    }

    /** Adds segments whose old indexes cannot fit, though the check may miss it. */
    private void addThoseOfAcceptedLosses(Map<Integer, NavigableSet<Integer>> segments)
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

    /** Adds the sealed segments that {@link #deleteParts} would leave without an index. */
    private void addSegmentsIndexedInParts(Map<Integer, NavigableSet<Integer>> segments)
            throws IOException {
        for (int bucketId : repairedBuckets()) {
            String directory = SegmentId.bucketDirectory(bucketId);
            for (SegmentFile segment : store.segments(bucketId)) {
                int number = segment.id().segmentNumber();
                if (segment.hasSuccessor()
                        && runOf(bucketId, number).isEmpty()
                        && new Bookmarks(device, directory, number).hasParts()) {
                    segments.computeIfAbsent(bucketId, _ -> new TreeSet<>()).add(number);
                }
            }
        }
    }

    /** Adds the segments that lose their index with the runs of these. */
    private void addRestOfRuns(int bucketId, NavigableSet<Integer> segments) throws IOException {
        for (int number : List.copyOf(segments)) {
            runOf(bucketId, number)
                    .ifPresent(run ->
                            IntStream.rangeClosed(run.first(), run.last()).forEach(segments::add));
        }
        segments.tailSet(store.segments(bucketId).size() - 1).clear(); // the last one has no index
    }

    private Optional<SegmentRange> runOf(int bucketId, int number) throws IOException {
        return IndexFiles.runOf(device, SegmentId.bucketDirectory(bucketId), number);
    }

    /** Adds missing indexes before the last one made: only later ones may be yet to be written. */
    private void addMissing(int bucketId, NavigableSet<Integer> segments) throws IOException {
        int last = segments.isEmpty() ? -1 : segments.last();
        for (SegmentFile segment : store.segments(bucketId)) {
            int number = segment.id().segmentNumber();
            if (number < last
                    && segment.indexFiles().size() < INDEX_FILES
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
            // A run tells which versions are lost, until the segment itself does.
            Predicate<SegmentRange> isDue =
                    run ->
                            !bucket.getValue().subSet(run.first(), run.last() + 1).isEmpty()
                                    && (ofAcceptedLosses || !hasAcceptedLoss(bucketId, run));
            try (Reindex reindex = newReindex(bucketId)) {
                reindex.deleteRuns(isDue);
            }
            for (int number : bucket.getValue()) {
                SegmentId id = store.segment(bucket.getKey(), number);
                if (hasAcceptedLoss(id) == ofAcceptedLosses) {
                    deleteIndexes(id.directory());
                }
            }
        }
    }

    private void deleteIndexes(String directory) throws IOException {
        device.createDirectories(directory); // it may be missing with all its files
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
                .anyMatch(number -> hasAcceptedLoss(store.segment(bucketId, number)));
    }

    private Reindex newReindex(int bucketId) throws IOException {
        return new Reindex(device, store.meta().storeId(), bucketId, store.partitionIds(bucketId));
    }

    private void replace(SegmentRepair segment) throws IOException {
        Catalogue.delete(device, segment.id().bucketId()); // it may lack events that were damaged
        EraseNotes.forget(device, segment.id().bucketId()); // a copy may have what was erased
        String directory = segment.id().directory();
        String repaired = side + "/" + segment.id().dataFile() + ".repaired";
        device.createDirectories(side + "/" + directory);
        device.createDirectories(directory);
        try (PatchedFile source = open(segment)) {
            List<String> problems = copier.copy(source, source.size(), device, repaired).problems();
            if (!problems.isEmpty()) {
                throw new IOException(problems.getFirst());
            }
        }
        ArchiveNotes.beforeReplacing(device, segment.id()); // the next start deletes that file
        device.rename(repaired, segment.id().dataFile());
        device.syncDirectory(directory);
        device.syncDirectory(side + "/" + directory);
    }

    private void noteUnfinished(int bucketId) throws IOException {
        DamageNotes notes = DamageNotes.read(device, bucketId, store.partitionIds(bucketId));
        for (int partitionId : partitions(plan.unfinished(), bucketId)) {
            notes.add(partitionId, "the repair was interrupted; run the same repair command again");
        }
        notes.save();
    }

    private void dropNotes(int bucketId) throws IOException {
        DamageNotes notes = DamageNotes.read(device, bucketId, store.partitionIds(bucketId));
        Set<Integer> left = new HashSet<>(notes.damages().keySet());
        left.removeAll(partitions(plan.backInService(), bucketId));
        left.removeAll(partitions(plan.unfinished(), bucketId));
        notes.keepOnly(left);
        notes.save();
    }

    private static Set<Integer> partitions(
            Map<Integer, NavigableSet<Integer>> byBucket, int bucketId) {
        return byBucket.getOrDefault(bucketId, Collections.emptyNavigableSet());
    }

    private void makeIndexes(Map<Integer, NavigableSet<Integer>> segments) throws IOException {
        for (Map.Entry<Integer, NavigableSet<Integer>> bucket : segments.entrySet()) {
            try (Reindex reindex = newReindex(bucket.getKey())) {
                for (int number : bucket.getValue()) {
                    reindex.rebuild(number);
                    doneBytes.accept(dataBytes(store.segment(bucket.getKey(), number)));
                }
            }
        }
    }
}
