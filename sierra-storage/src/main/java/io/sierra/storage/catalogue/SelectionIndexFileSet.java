package io.sierra.storage.catalogue;

import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.FoundEvent;
import io.sierra.storage.index.FrameLocation;
import io.sierra.storage.io.Device;
import io.sierra.storage.meta.StoreMetadata;
import io.sierra.storage.resources.HeapBudgetPlan.Share;
import io.sierra.storage.selection.SelectionIndex;
import io.sierra.storage.selection.SelectionIndexBuilder;
import io.sierra.storage.selection.SelectionIndexFile;
import io.sierra.storage.selection.SparseChunkTable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.agrona.collections.Long2LongHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages the files of a bucket's {@link SelectionIndex}, which lists events by name and stream
 * category. The lookup tables of the newest files are on the heap. The other files are
 * <i>retired</i>, and keep only a {@link SparseChunkTable} there: those up to the newest segment
 * with expired events, and those that exceed the heap budget.
 *
 * <p>The files share the catalogue's directory, which all releases clear when they repair a bucket.
 * Only the catalogue's thread uses this class, except where a method says otherwise.
 */
final class SelectionIndexFileSet {
    private static final Logger LOG = LoggerFactory.getLogger(SelectionIndexFileSet.class);
    static final String SUFFIX = ".sel";
    private static final String CATALOGUE_SUFFIX = ".cidx";

    private final Device device;
    private final UUID storeId;
    private final int bucketId;
    private final BucketIndex index;
    private final SelectionIndex selections;

    /** The retired files by segment. Any thread may read. */
    private final Map<Integer, SparseChunkTable> retired = new ConcurrentHashMap<>();

    /** The files on the heap by segment, and by the id of the catalogue file of the same events. */
    private final NavigableMap<Integer, Map<CatalogueFileId, SelectionIndexFile>> files =
            new TreeMap<>();

    /** By retired segment, the number of expired events that its file accounts for. */
    private final Long2LongHashMap expiredCounts = new Long2LongHashMap(-1);

    private boolean isLoaded;
    private long heapBytes;
    private long maxHeapBytes;

    /** The files of earlier segments are retired regardless of the heap share. */
    private int expiredEnd;

    SelectionIndexFileSet(
            Device device,
            UUID storeId,
            int bucketId,
            BucketIndex index,
            SelectionIndex selections) {
        this.device = device;
        this.storeId = storeId;
        this.bucketId = bucketId;
        this.index = index;
        this.selections = selections;
    }

    /** Returns the table of the retired file that covers a sequence, or null. Any thread. */
    @Nullable SparseChunkTable retiredTableOf(int partitionId, long sequence) throws IOException {
        FoundEvent found = new FoundEvent();
        if (retired.isEmpty() || index.lastSequenceUpTo(partitionId, sequence, found) < 0) {
            return null;
        }
        return retired.get(FrameLocation.segmentNumber(found.location()));
    }

    /** Returns the segment of a file. Any thread. */
    int segmentOf(String path) {
        return idOf(path.substring(path.lastIndexOf('/') + 1)).orElseThrow().firstSegment();
    }

    /** Opens the files on the first call, newest first, and deletes the unusable files. */
    void load() throws IOException {
        if (isLoaded) {
            return;
        }
        int buckets = StoreMetadata.readIfIntact(device).map(StoreMetadata::bucketCount).orElse(1);
        maxHeapBytes = Share.SELECTION_INDEX.limitBytes() / buckets;
        List<CatalogueFileId> ids =
                device.list(CatalogueFileId.directory(bucketId)).stream()
                        .flatMap(name -> idOf(name).stream())
                        .sorted(Comparator.comparingInt(id -> -id.firstSegment()))
                        .toList();
        for (CatalogueFileId id : ids) {
            load(id);
        }
        isLoaded = true;
    }

    private void load(CatalogueFileId id) throws IOException {
        if (id.end().segment() <= index.flushedPosition().segment()
                && !(id.isPart() && isComplete(id.firstSegment()))) {
            try {
                SelectionIndexFile file = SelectionIndexFile.open(device, storeId, pathOf(id));
                publish(id, id.isPart() || file.isSorted() ? file : sorted(file));
                return;
            } catch (IOException e) {
                warnOfRebuild(pathOf(id), e);
            }
        }
        device.delete(pathOf(id));
    }

    /** Rewrites a file in partition order. If that fails, its lookups only read more. */
    private SelectionIndexFile sorted(SelectionIndexFile file) throws IOException {
        try {
            SelectionIndexBuilder builder = new SelectionIndexBuilder();
            builder.add(file);
            return builder.writeTo(device, storeId, file.path());
        } catch (IOException e) {
            LOG.debug("cannot sort the selection index {}", device.describe(file.path()), e);
            return SelectionIndexFile.open(device, storeId, file.path());
        }
    }

    boolean isComplete(int segment) {
        return retired.containsKey(segment) || filesOf(segment).containsKey(wholeOf(segment));
    }

    /** Returns true if a retired file still lists some of a segment's expired events as live. */
    boolean isStale(int segment, long expiredEvents) {
        return retired.containsKey(segment) && expiredCounts.get(segment) < expiredEvents;
    }

    /** Returns false if a segment's parts, which have many short chunks, take too much heap. */
    boolean hasRoomForPartOf(int segment) {
        return filesOf(segment).values().stream().mapToLong(SelectionIndexFile::heapBytes).sum()
                <= maxHeapBytes / 2;
    }

    void write(CatalogueFileId id, SelectionIndexBuilder builder) throws IOException {
        device.createDirectories(CatalogueFileId.directory(bucketId));
        publish(id, builder.writeTo(device, storeId, pathOf(id)));
    }

    /**
     * Writes the file of a whole segment.
     *
     * @param expiredEvents the count before the segment was read; corrupt frames can hide some
     */
    void writeWhole(int segment, SelectionIndexBuilder builder, long expiredEvents)
            throws IOException {
        write(wholeOf(segment), builder);
        if (isStale(segment, expiredEvents)) {
            expiredCounts.put(segment, expiredEvents);
        }
    }

    /** Returns the contents of a segment's parts, or null if a part is missing or corrupt. */
    @Nullable SelectionIndexBuilder joinParts(int segment) {
        SelectionIndexBuilder builder = new SelectionIndexBuilder();
        int count = filesOf(segment).size();
        try {
            for (int part = 0; part < count; part++) {
                SelectionIndexFile file =
                        filesOf(segment).get(wholeOf(segment).ofPart(part, part == count - 1));
                if (file == null) {
                    return null;
                }
                builder.add(file);
            }
            builder.joinChunks();
        } catch (IOException e) {
            logRebuild(pathOf(wholeOf(segment)), e);
            return null;
        }
        return count == 0 ? null : builder;
    }

    /** Adds a file, which supersedes the segment's parts from its own start on. */
    private void publish(CatalogueFileId id, SelectionIndexFile file) throws IOException {
        Map<CatalogueFileId, SelectionIndexFile> ofSegment =
                files.computeIfAbsent(id.firstSegment(), _ -> new LinkedHashMap<>());
        List<SelectionIndexFile> superseded = new ArrayList<>();
        for (CatalogueFileId other : List.copyOf(ofSegment.keySet())) {
            if (other.equals(id) || !id.isPart() || (isLoaded && other.part() >= id.part())) {
                superseded.add(ofSegment.remove(other));
            }
        }
        ofSegment.put(id, file);
        selections.add(file);
        heapBytes += file.heapBytes();
        superseded.forEach(this::unload);
        retired.remove(id.firstSegment());
        for (SelectionIndexFile old : superseded) {
            if (!old.path().equals(file.path())) {
                device.delete(old.path());
            }
        }
        retireOldFiles();
    }

    /** Retires the files of the segments before {@code segmentEnd}, now and when they change. */
    void retireBefore(int segmentEnd) throws IOException {
        expiredEnd = Math.max(expiredEnd, segmentEnd);
        retireOldFiles();
    }

    private void retireOldFiles() throws IOException {
        for (int segment : List.copyOf(files.headMap(expiredEnd).keySet()).reversed()) {
            if (filesOf(segment).containsKey(wholeOf(segment))) {
                retire(segment);
            }
        }
        while (heapBytes > maxHeapBytes) {
            retire(files.firstKey());
        }
    }

    /** Takes a segment's files off the heap. Parts are deleted, so the segment is read again. */
    private void retire(int segment) throws IOException {
        SelectionIndexFile whole = filesOf(segment).get(wholeOf(segment));
        if (whole != null) {
            try {
                expiredCounts.put(segment, selections.recordFileSummary(whole));
                retired.put(segment, whole.sparseTable());
            } catch (IOException e) {
                warnOfRebuild(whole.path(), e);
            }
        }
        List<SelectionIndexFile> removed = List.copyOf(filesOf(segment).values());
        files.remove(segment);
        removed.forEach(this::unload);
        if (!retired.containsKey(segment)) {
            for (SelectionIndexFile file : removed) {
                device.delete(file.path());
            }
        }
    }

    /** Deletes the corrupt files of a segment. A read also fails if its file was just replaced. */
    void dropCorrupt(int segment) throws IOException {
        if (retired.containsKey(segment)) {
            try {
                openWhole(segment).verify();
            } catch (IOException e) {
                warnOfRebuild(pathOf(wholeOf(segment)), e);
                retired.remove(segment);
                device.delete(pathOf(wholeOf(segment)));
            }
        }
        for (SelectionIndexFile file : List.copyOf(filesOf(segment).values())) {
            try {
                file.verify();
            } catch (IOException e) {
                warnOfRebuild(file.path(), e);
                filesOf(segment).values().remove(file);
                unload(file);
                device.delete(file.path());
            }
        }
    }

    /** Logs that a file is missing or corrupt, and rethrows any other failure. */
    private void warnOfRebuild(String path, IOException cause) throws IOException {
        if (!SelectionIndexFile.needsRebuild(cause)) {
            throw cause;
        }
        logRebuild(path, cause);
    }

    private void logRebuild(String path, IOException cause) {
        LOG.warn(
                "rebuilding the selection index {}: {}", device.describe(path), cause.getMessage());
    }

    private void unload(SelectionIndexFile file) {
        selections.remove(file);
        heapBytes -= file.heapBytes();
    }

    private SelectionIndexFile openWhole(int segment) throws IOException {
        return SelectionIndexFile.open(device, storeId, pathOf(wholeOf(segment)));
    }

    private Map<CatalogueFileId, SelectionIndexFile> filesOf(int segment) {
        return files.getOrDefault(segment, Map.of());
    }

    private CatalogueFileId wholeOf(int segment) {
        return new CatalogueFileId(storeId, bucketId, segment, segment);
    }

    private Optional<CatalogueFileId> idOf(String name) {
        return name.endsWith(SUFFIX)
                ? CatalogueFileId.parse(storeId, bucketId, name.replace(SUFFIX, CATALOGUE_SUFFIX))
                : Optional.empty();
    }

    private static String pathOf(CatalogueFileId id) {
        return id.path().replace(CATALOGUE_SUFFIX, SUFFIX);
    }
}
