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
final class RowFiles implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(RowFiles.class);

    /** The longest files first; whole segments before their parts, and those in order. */
    private static final Comparator<RowFileId> LONGEST_FIRST =
            Comparator.comparingInt((RowFileId id) -> id.segments().length())
                    .reversed()
                    .thenComparingInt(RowFileId::firstSegment)
                    .thenComparingInt(RowFileId::part);

    private static final Comparator<RowFile> OLDEST_FIRST =
            Comparator.comparingInt((RowFile file) -> file.id().firstSegment())
                    .thenComparingInt(file -> file.id().part());

    private final Device device;
    private final UUID storeId;
    private final int bucketId;
    private final BucketIndex index;
    private final SegmentTimes times;

    /** Oldest first, without overlaps; null before the directory was read. */
    @Published private volatile @Nullable List<RowFile> files;

    /** Times that files have lost events. */
    private long generation;

    private boolean closed;

    /**
     * Reads nothing before the first use, so that a start does not wait for it.
     *
     * @param times get those of the segments that have whole files
     */
    RowFiles(Device device, UUID storeId, int bucketId, BucketIndex index, SegmentTimes times) {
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
    record Held(List<RowFile> files, long generation, boolean areAll) implements AutoCloseable {
        /** Place at which the first file is missing. */
        RowFileId.Place end() {
            return files.isEmpty() ? RowFileId.Place.FIRST : files.getLast().id().end();
        }

        /** Exclusive ends of the sequences that they have, by partition. */
        Map<Integer, Long> sequenceEnds() {
            Map<Integer, Long> ends = new HashMap<>();
            for (RowFile file : files) {
                for (Row row : file.heads()) {
                    if (row.kind() == RowKind.PARTITION) ends.put(row.partitionId(), row.value(0));
                }
            }
            return ends;
        }

        @Override
        public void close() {
            files.forEach(RowFile::release);
        }
    }

    /** The files that are read. */
    synchronized Held hold() throws IOException {
        if (closed) throw new IOException("the store is closed");
        List<RowFile> found = upToGap(opened());
        for (RowFile file : found) {
            var _ = file.tryRetain();
        }
        return new Held(found, generation, found.size() == opened().size());
    }

    /** Ids of the files that are read; none before the first use. Takes no lock. */
    List<RowFileId> ids() {
        List<RowFile> known = files;
        return known == null ? List.of() : upToGap(known).stream().map(RowFile::id).toList();
    }

    /** Whether a segment is in a file that is read, and not in parts. */
    boolean hasWhole(int segment) {
        return ids().stream().anyMatch(id -> !id.isPart() && id.segments().contains(segment));
    }

    private static List<RowFile> upToGap(List<RowFile> files) {
        RowFileId.Place end = RowFileId.Place.FIRST;
        int count = 0;
        while (count < files.size() && files.get(count).id().start().equals(end)) {
            end = files.get(count++).id().end();
        }
        return files.subList(0, count);
    }

    /** Puts a new file in the place of those that it covers, and deletes them. */
    synchronized void add(RowFile added) throws IOException {
        if (closed) {
            added.release();
            return;
        }
        RowFileId id = added.id();
        if (id.isPart() && !canFollow(opened(), id)) { // the part before was dropped meanwhile
            delete(List.of(added));
            return;
        }
        List<RowFile> next = new ArrayList<>(opened());
        List<RowFile> replaced = id.isPart() ? List.of() : within(id.segments(), next);
        next.removeAll(replaced);
        next.add(added);
        next.sort(OLDEST_FIRST);
        files = next;
        noteTimes(added);
        for (RowFile file : replaced) {
            file.release();
            // A join and a segment that was made again meanwhile have the same name.
            if (!file.id().equals(id)) device.delete(file.id().path());
        }
    }

    /** Puts files in the places of those with the same names. */
    synchronized void replace(List<RowFile> written) throws IOException {
        if (closed) {
            written.forEach(RowFile::release);
            return;
        }
        List<RowFile> next = new ArrayList<>(opened());
        List<RowFile> unwanted = new ArrayList<>();
        for (RowFile file : written) {
            int at = next.stream().map(RowFile::id).toList().indexOf(file.id());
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
        List<RowFile> next = new ArrayList<>(opened());
        List<RowFile> dropped = within(new SegmentRange(segment, Integer.MAX_VALUE), next);
        for (RowFile file : dropped.reversed()) device.delete(file.id().path());
        device.syncDirectory(RowFileId.directory(bucketId));
        next.removeAll(dropped);
        files = next;
        generation++;
        dropped.forEach(RowFile::release);
        return dropped.isEmpty()
                ? segment
                : Math.min(segment, dropped.getFirst().id().firstSegment());
    }

    /** Drops a file that is damaged, with all parts of its segment: others would end elsewhere. */
    synchronized void drop(CorruptCatalogueException e) throws IOException {
        if (closed || opened().stream().noneMatch(file -> file.id().equals(e.id()))) return;
        LOG.warn("rebuilding a file of the stream list: {}", e.getMessage());
        List<RowFile> next = new ArrayList<>(opened());
        List<RowFile> dropped = within(e.id().segments(), next);
        next.removeAll(dropped);
        files = next;
        generation++;
        delete(dropped);
    }

    /**
     * Deletes for good the files of a segment's parts from one on, which is about to be made: later
     * ones began where another one of its number ended.
     */
    synchronized void deletePartsFrom(RowFileId.Place place) throws IOException {
        String directory = RowFileId.directory(bucketId);
        for (String name : device.list(directory)) {
            boolean isStale =
                    RowFileId.parse(storeId, bucketId, name)
                            .filter(id -> id.firstSegment() == place.segment())
                            .filter(id -> id.part() >= place.part())
                            .isPresent();
            if (isStale) device.delete(directory + "/" + name);
        }
        if (device.exists(directory)) device.syncDirectory(directory);
    }

    static List<RowFile> within(SegmentRange range, List<RowFile> files) {
        return files.stream().filter(file -> file.id().segments().overlaps(range)).toList();
    }

    /** Whether a file overlaps none of these, or is the next part of its segment. */
    private static boolean canFollow(List<RowFile> files, RowFileId id) {
        List<RowFile> others = within(id.segments(), files);
        return others.isEmpty()
                ? id.start().part() == 0
                : id.isPart() && others.getLast().id().end().equals(id.start());
    }

    private void delete(List<RowFile> gone) throws IOException {
        gone.forEach(RowFile::release);
        for (RowFile file : gone) device.delete(file.id().path());
    }

    private List<RowFile> opened() throws IOException {
        List<RowFile> known = files;
        if (known == null) {
            known = open();
            files = known;
            known.forEach(this::noteTimes);
        }
        return known;
    }

    /** Opens the longest files that are whole, and deletes all others. */
    private List<RowFile> open() throws IOException {
        List<RowFile> found = new ArrayList<>();
        boolean areOpen = false;
        try {
            int ended = index.tablesEnd().segment();
            for (RowFileId id : idsInDirectory()) {
                if (id.end().segment() <= ended && canFollow(found, id)) openInto(found, id);
                else device.delete(id.path());
            }
            found.sort(OLDEST_FIRST);
            areOpen = true;
            return found;
        } finally {
            if (!areOpen) found.forEach(RowFile::release);
        }
    }

    /** Ids of the files, the longest first. Unfinished files are deleted. */
    private List<RowFileId> idsInDirectory() throws IOException {
        List<RowFileId> ids = new ArrayList<>();
        String directory = RowFileId.directory(bucketId);
        for (String name : device.list(directory)) {
            if (name.endsWith(AtomicFile.TEMPORARY_SUFFIX)) device.delete(directory + "/" + name);
            RowFileId.parse(storeId, bucketId, name).ifPresent(ids::add);
        }
        ids.sort(LONGEST_FIRST);
        return ids;
    }

    private void openInto(List<RowFile> found, RowFileId id) throws IOException {
        try {
            found.add(RowFile.open(device, id));
        } catch (CorruptCatalogueException e) {
            LOG.warn("rebuilding a file of the stream list: {}", e.getMessage());
            device.delete(id.path());
        }
    }

    private void noteTimes(RowFile file) {
        for (Row row : file.heads()) {
            if (row.kind() == RowKind.SEGMENT && !file.id().isPart()) {
                times.set((int) row.number(), new SegmentTimes.Range(row.value(0), row.value(1)));
            }
        }
    }

    /** Gives the files back when the last read has ended. */
    @Override
    public synchronized void close() {
        closed = true;
        List<RowFile> known = files;
        if (known != null) known.forEach(RowFile::release);
        files = null;
    }
}
