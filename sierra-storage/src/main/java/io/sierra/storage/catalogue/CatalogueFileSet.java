package io.sierra.storage.catalogue;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.SegmentRange;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.read.SegmentTimes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of a bucket's catalogue. Those from segment 0 on, up to the first that is missing, have
 * each event once: only they are read. May be used from any thread.
 */
final class CatalogueFileSet implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(CatalogueFileSet.class);

    /** The longest files first; whole segments before their parts, and those in order. */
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
    private final SegmentTimes times;

    /** Oldest first, without overlaps; null before the directory was read. */
    @Published private volatile @Nullable List<CatalogueFile> files;

    /** Times that files have lost events. */
    private long generation;

    private boolean closed;

    /**
     * Reads nothing before the first use, so that a start does not wait for it.
     *
     * @param times get those of the segments that have whole files
     */
    CatalogueFileSet(Device device, UUID storeId, int bucketId, BucketIndex index, SegmentTimes times) {
        this.device = device;
        this.storeId = storeId;
        this.bucketId = bucketId;
        this.index = index;
        this.times = times;
    }

    /**
     * Files that are kept open until {@link #close}.
     *
     * @param generation differs from that of files with the same ends and other events
     * @param areAll false if there are others behind a gap
     */
    record Held(List<CatalogueFile> files, long generation, boolean areAll) implements AutoCloseable {
        /** Place at which the first file is missing. */
        CatalogueFileId.Place end() {
            return files.isEmpty() ? CatalogueFileId.Place.FIRST : files.getLast().id().end();
        }

        /** Exclusive ends of the sequences that they have, by partition. */
        Map<Integer, Long> sequenceEnds() {
            Map<Integer, Long> ends = new HashMap<>();
            for (CatalogueFile file : files) {
                for (CatalogueRow row : file.heads()) {
                    if (row.kind() == RowKind.PARTITION) ends.put(row.partitionId(), row.value(0));
                }
            }
            return ends;
        }

        @Override
        public void close() {
            files.forEach(CatalogueFile::release);
        }
    }

    /** The files that are read. */
    synchronized Held hold() throws IOException {
        if (closed) throw new IOException("the store is closed");
        List<CatalogueFile> found = upToGap(opened());
        for (CatalogueFile file : found) {
            var _ = file.tryRetain();
        }
        return new Held(found, generation, found.size() == opened().size());
    }

    /** Ids of the files that are read; none before the first use. Takes no lock. */
    List<CatalogueFileId> ids() {
        List<CatalogueFile> known = files;
        return known == null ? List.of() : upToGap(known).stream().map(CatalogueFile::id).toList();
    }

    /** Whether a segment is in a file that is read, and not in parts. */
    boolean hasWhole(int segment) {
        return ids().stream().anyMatch(id -> !id.isPart() && id.segments().contains(segment));
    }

    private static List<CatalogueFile> upToGap(List<CatalogueFile> files) {
        CatalogueFileId.Place end = CatalogueFileId.Place.FIRST;
        int count = 0;
        while (count < files.size() && files.get(count).id().start().equals(end)) {
            end = files.get(count++).id().end();
        }
        return files.subList(0, count);
    }

    /** Puts a new file in the place of those that it covers, and deletes them. */
    synchronized void add(CatalogueFile added) throws IOException {
        if (closed) {
            added.release();
            return;
        }
        CatalogueFileId id = added.id();
        if (id.isPart() && !canFollow(opened(), id)) { // the part before was dropped meanwhile
            delete(List.of(added));
            return;
        }
        List<CatalogueFile> next = new ArrayList<>(opened());
        List<CatalogueFile> replaced = id.isPart() ? List.of() : within(id.segments(), next);
        next.removeAll(replaced);
        next.add(added);
        next.sort(OLDEST_FIRST);
        files = next;
        noteTimes(added);
        for (CatalogueFile file : replaced) {
            file.release();
            // A join and a segment that was made again meanwhile have the same name.
            if (!file.id().equals(id)) device.delete(file.id().path());
        }
    }

    /** Puts files in the places of those with the same names. */
    synchronized void replace(List<CatalogueFile> written) throws IOException {
        if (closed) {
            written.forEach(CatalogueFile::release);
            return;
        }
        List<CatalogueFile> next = new ArrayList<>(opened());
        List<CatalogueFile> unwanted = new ArrayList<>();
        for (CatalogueFile file : written) {
            int at = next.stream().map(CatalogueFile::id).toList().indexOf(file.id());
            if (at < 0) unwanted.add(file); // the old one was dropped meanwhile
            else next.set(at, file).release();
        }
        files = next;
        generation++;
        delete(unwanted);
    }

    /** Drops for good all files from that of a segment on; returns where the first one began. */
    synchronized int dropFrom(int segment) throws IOException {
        if (closed) throw new IOException("the store is closed");
        List<CatalogueFile> next = new ArrayList<>(opened());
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

    /** Drops a file that is damaged, with all parts of its segment: others would end elsewhere. */
    synchronized void drop(CorruptCatalogueException e) throws IOException {
        if (closed || opened().stream().noneMatch(file -> file.id().equals(e.id()))) return;
        LOG.warn("rebuilding a file of the stream list: {}", e.getMessage());
        List<CatalogueFile> next = new ArrayList<>(opened());
        List<CatalogueFile> dropped = within(e.id().segments(), next);
        next.removeAll(dropped);
        files = next;
        generation++;
        delete(dropped);
    }

    /**
     * Deletes for good the files of a segment's parts from one on, which is about to be made: later
     * ones began where another one of its number ended.
     */
    synchronized void deletePartsFrom(CatalogueFileId.Place place) throws IOException {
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

    /** Whether a file overlaps none of these, or is the next part of its segment. */
    private static boolean canFollow(List<CatalogueFile> files, CatalogueFileId id) {
        List<CatalogueFile> others = within(id.segments(), files);
        return others.isEmpty()
                ? id.start().part() == 0
                : id.isPart() && others.getLast().id().end().equals(id.start());
    }

    private void delete(List<CatalogueFile> gone) throws IOException {
        gone.forEach(CatalogueFile::release);
        for (CatalogueFile file : gone) device.delete(file.id().path());
    }

    private List<CatalogueFile> opened() throws IOException {
        List<CatalogueFile> known = files;
        if (known == null) {
            known = open();
            files = known;
            known.forEach(this::noteTimes);
        }
        return known;
    }

    /** Opens the longest files that are whole, and deletes all others. */
    private List<CatalogueFile> open() throws IOException {
        List<CatalogueFile> found = new ArrayList<>();
        boolean areOpen = false;
        try {
            int ended = index.tablesEnd().segment();
            for (CatalogueFileId id : idsInDirectory()) {
                if (id.end().segment() <= ended && canFollow(found, id)) openInto(found, id);
                else device.delete(id.path());
            }
            found.sort(OLDEST_FIRST);
            areOpen = true;
            return found;
        } finally {
            if (!areOpen) found.forEach(CatalogueFile::release);
        }
    }

    /** Ids of the files, the longest first. Unfinished files are deleted. */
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

    private void noteTimes(CatalogueFile file) {
        for (CatalogueRow row : file.heads()) {
            if (row.kind() == RowKind.SEGMENT && !file.id().isPart()) {
                times.set((int) row.number(), new SegmentTimes.Range(row.value(0), row.value(1)));
            }
        }
    }

    /** Gives the files back when the last read has ended. */
    @Override
    public synchronized void close() {
        closed = true;
        List<CatalogueFile> known = files;
        if (known != null) known.forEach(CatalogueFile::release);
        files = null;
    }
}
