package io.sierra.storage.catalogue;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.SegmentRange;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.read.SegmentTimeRanges;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The set of a bucket's catalogue files. Only the contiguous files from segment 0 up to the first
 * gap are readable; together they count each event once. Thread-safe.
 */
final class CatalogueFileSet implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CatalogueFileSet.class);

    /** Sorts by descending length, with whole segments before their parts, and parts in order. */
    private static final Comparator<CatalogueFileId> LONGEST_FIRST =
            Comparator.comparingInt((CatalogueFileId id) -> id.segments().length())
                    .reversed()
                    .thenComparingInt(CatalogueFileId::firstSegment)
                    .thenComparingInt(CatalogueFileId::part);

    private static final Comparator<CatalogueFile> OLDEST_FIRST =
            Comparator.comparingInt((CatalogueFile file) -> file.id().firstSegment())
                    .thenComparingInt(file -> file.id().part());

    private final Device device;
    private final UUID storeId;
    private final int bucketId;
    private final BucketIndex index;
    private final SegmentTimeRanges times;

    /** The files, oldest first and without overlaps; null until the directory is read. */
    @Published private volatile @Nullable List<CatalogueFile> files;

    /** Incremented whenever files are dropped or compacted. */
    private long generation;

    private boolean closed;

    /** Opens the files lazily, so that startup does not wait. Publishes ranges to {@code times}. */
    CatalogueFileSet(
            Device device, UUID storeId, int bucketId, BucketIndex index, SegmentTimeRanges times) {
        this.device = device;
        this.storeId = storeId;
        this.bucketId = bucketId;
        this.index = index;
        this.times = times;
    }

    /**
     * A snapshot of the readable files, which stay open until {@link #close}.
     *
     * @param generation distinguishes snapshots that end at the same position but differ in content
     * @param isComplete false if more files exist after a gap
     */
    record FileSetView(List<CatalogueFile> files, long generation, boolean isComplete)
            implements AutoCloseable {
        /** Returns the position at which the first missing file starts. */
        CatalogueFileId.FilePosition end() {
            return files.isEmpty()
                    ? CatalogueFileId.FilePosition.FIRST
                    : files.getLast().id().end();
        }

        /** Returns the number of events that the files count, including expired events. */
        long countedSequences() {
            return files.stream()
                    .flatMap(file -> file.summaryRows().stream())
                    .mapToLong(row ->
                            switch (row.kind()) {
                                case PARTITION -> row.value(1);
                                case EXPIRED -> row.value(0);
                                default -> 0;
                            })
                    .sum();
        }

        /** Returns the number of expired events in each segment that the files cover completely. */
        long[] expiredEvents() {
            long[] counts = new long[end().segment()];
            for (CatalogueFile file : files) {
                for (CatalogueRow row : file.summaryRows()) {
                    if (row.kind() == CatalogueRowKind.EXPIRED && row.number() < counts.length) {
                        counts[(int) row.number()] += row.value(0);
                    }
                }
            }
            return counts;
        }

        /** Returns the exclusive end of the sequences that the files cover, by partition. */
        Map<Integer, Long> sequenceEnds() {
            Map<Integer, Long> ends = new HashMap<>();
            for (CatalogueFile file : files) {
                for (CatalogueRow row : file.summaryRows()) {
                    if (row.kind() == CatalogueRowKind.PARTITION)
                        ends.put(row.partitionId(), row.value(0));
                }
            }
            return ends;
        }

        @Override
        public void close() {
            files.forEach(CatalogueFile::release);
        }
    }

    /** Returns a snapshot of the readable files, which the caller must close. */
    synchronized FileSetView snapshot() throws IOException {
        if (closed) throw new IOException("the store is closed");
        List<CatalogueFile> found = upToGap(loadedFiles());
        for (CatalogueFile file : found) {
            var _ = file.tryRetain();
        }
        return new FileSetView(found, generation, found.size() == loadedFiles().size());
    }

    /** Returns the ids of the readable files, without locking; empty before the first use. */
    List<CatalogueFileId> ids() {
        List<CatalogueFile> known = files;
        return known == null ? List.of() : upToGap(known).stream().map(CatalogueFile::id).toList();
    }

    /**
     * Returns the files, from the first with expired events on, that are less than half as large as
     * their successors. Merging each into its successor makes the number of files depend on the
     * live rows.
     */
    Set<SegmentRange> shrunken() {
        List<CatalogueFile> readable = upToGap(Objects.requireNonNullElse(files, List.of()));
        Set<SegmentRange> shrunken = new HashSet<>();
        boolean followsExpiry = false;
        for (int i = 0; i < readable.size() - 1; i++) {
            CatalogueFile file = readable.get(i);
            followsExpiry |= file.hasExpiredEvents();
            if (followsExpiry
                    && 2 * file.header().blockCount() < readable.get(i + 1).header().blockCount()) {
                shrunken.add(file.id().segments());
            }
        }
        return shrunken;
    }

    /** Returns true if a readable whole-segment file covers the segment. */
    boolean hasWhole(int segment) {
        return ids().stream().anyMatch(id -> !id.isPart() && id.segments().contains(segment));
    }

    private static List<CatalogueFile> upToGap(List<CatalogueFile> files) {
        CatalogueFileId.FilePosition end = CatalogueFileId.FilePosition.FIRST;
        int count = 0;
        while (count < files.size() && files.get(count).id().start().equals(end)) {
            end = files.get(count++).id().end();
        }
        return files.subList(0, count);
    }

    /** Adds a new file, and deletes the files that it covers. */
    synchronized void add(CatalogueFile added) throws IOException {
        if (closed) {
            added.release();
            return;
        }
        CatalogueFileId id = added.id();
        if (id.isPart() && !canFollow(loadedFiles(), id)) { // the previous part was dropped
            delete(List.of(added));
            return;
        }
        List<CatalogueFile> next = new ArrayList<>(loadedFiles());
        List<CatalogueFile> replaced = id.isPart() ? List.of() : within(id.segments(), next);
        next.removeAll(replaced);
        next.add(added);
        next.sort(OLDEST_FIRST);
        files = next;
        publishTimes(added);
        for (CatalogueFile file : replaced) {
            file.release();
            // A joined file and a concurrently rebuilt segment file have the same name.
            if (!file.id().equals(id)) device.delete(file.id().path());
        }
    }

    /** Atomically swaps in compacted files for the files with the same ids. */
    synchronized void replace(List<CatalogueFile> written) throws IOException {
        if (closed) {
            written.forEach(CatalogueFile::release);
            return;
        }
        List<CatalogueFile> next = new ArrayList<>(loadedFiles());
        List<CatalogueFile> unwanted = new ArrayList<>();
        for (CatalogueFile file : written) {
            int at = next.stream().map(CatalogueFile::id).toList().indexOf(file.id());
            if (at < 0) unwanted.add(file); // the old file was dropped
            else next.set(at, file).release();
        }
        files = next;
        generation++;
        delete(unwanted);
    }

    /** Durably deletes the files from a segment on; returns the first segment left uncovered. */
    synchronized int dropFrom(int segment) throws IOException {
        if (closed) throw new IOException("the store is closed");
        List<CatalogueFile> next = new ArrayList<>(loadedFiles());
        List<CatalogueFile> dropped = within(new SegmentRange(segment, Integer.MAX_VALUE), next);
        for (CatalogueFile file : dropped.reversed()) device.delete(file.id().path());
        device.syncDirectory(CatalogueFileId.directory(bucketId));
        next.removeAll(dropped);
        files = next;
        generation++;
        dropped.forEach(CatalogueFile::release);
        return dropped.isEmpty()
                ? segment
                : Math.min(segment, dropped.getFirst().id().firstSegment());
    }

    /** Drops a corrupt file and its segment's other parts, whose boundaries may change. */
    synchronized void drop(CorruptCatalogueException e) throws IOException {
        if (closed || loadedFiles().stream().noneMatch(file -> file.id().equals(e.id()))) return;
        LOG.warn("rebuilding a file of the stream list: {}", e.getMessage());
        List<CatalogueFile> next = new ArrayList<>(loadedFiles());
        List<CatalogueFile> dropped = within(e.id().segments(), next);
        next.removeAll(dropped);
        files = next;
        generation++;
        delete(dropped);
    }

    /**
     * Durably deletes a segment's parts from {@code place} on, before that part is rebuilt. The
     * later parts would not line up with the end of the new part.
     */
    synchronized void deletePartsFrom(CatalogueFileId.FilePosition place) throws IOException {
        String directory = CatalogueFileId.directory(bucketId);
        for (String name : device.list(directory)) {
            boolean isStale =
                    CatalogueFileId.parse(storeId, bucketId, name)
                            .filter(id -> id.firstSegment() == place.segment())
                            .filter(id -> id.part() >= place.part())
                            .isPresent();
            if (isStale) device.delete(directory + "/" + name);
        }
        if (device.exists(directory)) device.syncDirectory(directory);
    }

    static List<CatalogueFile> within(SegmentRange range, List<CatalogueFile> files) {
        return files.stream().filter(file -> file.id().segments().overlaps(range)).toList();
    }

    /** Returns true if a file overlaps no other file, or is the next part of its segment. */
    private static boolean canFollow(List<CatalogueFile> files, CatalogueFileId id) {
        List<CatalogueFile> others = within(id.segments(), files);
        return others.isEmpty()
                ? id.start().part() == 0
                : id.isPart() && others.getLast().id().end().equals(id.start());
    }

    private void delete(List<CatalogueFile> obsolete) throws IOException {
        obsolete.forEach(CatalogueFile::release);
        for (CatalogueFile file : obsolete) device.delete(file.id().path());
    }

    private List<CatalogueFile> loadedFiles() throws IOException {
        List<CatalogueFile> known = files;
        if (known == null) {
            known = open();
            files = known;
            known.forEach(this::publishTimes);
        }
        return known;
    }

    /** Opens the longest valid files, and deletes all other files. */
    private List<CatalogueFile> open() throws IOException {
        List<CatalogueFile> found = new ArrayList<>();
        boolean succeeded = false;
        try {
            int ended = index.flushedPosition().segment();
            for (CatalogueFileId id : idsInDirectory()) {
                if (id.end().segment() <= ended && canFollow(found, id)) openInto(found, id);
                else device.delete(id.path());
            }
            found.sort(OLDEST_FIRST);
            succeeded = true;
            return found;
        } finally {
            if (!succeeded) found.forEach(CatalogueFile::release);
        }
    }

    /** Returns the ids of the files on disk, longest first. Deletes temporary files. */
    private List<CatalogueFileId> idsInDirectory() throws IOException {
        List<CatalogueFileId> ids = new ArrayList<>();
        String directory = CatalogueFileId.directory(bucketId);
        for (String name : device.list(directory)) {
            if (name.endsWith(AtomicFile.TEMPORARY_SUFFIX)) device.delete(directory + "/" + name);
            CatalogueFileId.parse(storeId, bucketId, name).ifPresent(ids::add);
        }
        ids.sort(LONGEST_FIRST);
        return ids;
    }

    private void openInto(List<CatalogueFile> found, CatalogueFileId id) throws IOException {
        try {
            found.add(CatalogueFile.open(device, id));
        } catch (CorruptCatalogueException e) {
            LOG.warn("rebuilding a file of the stream list: {}", e.getMessage());
            device.delete(id.path());
        }
    }

    private void publishTimes(CatalogueFile file) {
        for (CatalogueRow row : file.summaryRows()) {
            if (row.kind() == CatalogueRowKind.SEGMENT && !file.id().isPart()) {
                times.set(
                        (int) row.number(),
                        new SegmentTimeRanges.Range(row.value(0), row.value(1)));
            }
        }
    }

    /** Releases the files, which are closed when the last read finishes. */
    @Override
    public synchronized void close() {
        closed = true;
        List<CatalogueFile> known = files;
        if (known != null) known.forEach(CatalogueFile::release);
        files = null;
    }
}
