package io.sierra.storage.catalogue;

import io.sierra.storage.MetaFile;
import io.sierra.storage.index.BackgroundTask;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.internal.HeapPlan.Share;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappedPages;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.selection.internal.SelectionBuilder;
import io.sierra.storage.selection.internal.SelectionFile;
import io.sierra.storage.selection.internal.SelectionIndex;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Maintains the files of a bucket's {@link SelectionIndex}. The catalogue's pass over new events
 * supplies a file for each part. This class joins the parts of a sealed segment, and reads the
 * segment itself only if a file is missing or corrupt.
 *
 * <p>The files share the catalogue's directory, which all releases clear when they repair a bucket.
 * Only the catalogue's thread changes the files.
 */
final class SelectionMaintainer implements SelectionIndex.Maintainer, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SelectionMaintainer.class);
    static final String SUFFIX = ".sel";
    private static final String CATALOGUE_SUFFIX = ".cidx";

    private final Device device;
    private final UUID storeId;
    private final int bucketId;
    private final BucketIndex index;
    private final BucketReader reader;
    private final CatalogueFileSet catalogue;
    private final SelectionIndex selections = new SelectionIndex(this);
    private final BackgroundTask task;

    /**
     * Reads segments on the thread for long work, so that cold storage cannot delay the catalogue.
     */
    private final BackgroundTask readTask;

    /** The sealed segments that must be read, because their parts cannot be joined. */
    private final NavigableSet<Integer> missing = new ConcurrentSkipListSet<>();

    /** The segment that has been read, until its file is written. At most one entry. */
    private final Map<Integer, SelectionBuilder> rebuilt = new ConcurrentHashMap<>();

    /** The sealed segments that are known to be complete or {@link #missing}. */
    private final BitSet examined = new BitSet();

    /** The files by segment, and by the id of the catalogue file of the same events. */
    private final NavigableMap<Integer, Map<CatalogueFileId, SelectionFile>> files =
            new TreeMap<>();

    private final Map<SelectionFile, IOException> unreadable = new ConcurrentHashMap<>();

    /**
     * Reading cold storage may cost money, so a segment there is indexed only once a read needs it.
     */
    private final Set<Integer> wantedColdSegments = ConcurrentHashMap.newKeySet();

    private boolean isLoaded;
    private long heapBytes;
    private long maxHeapBytes;

    /** Reads scan the earlier segments, whose chunk tables exceed the heap share. */
    private int firstRetained;

    /** The segment that {@link #readTask} tried last. Confined to that task. */
    private int lastTried;

    SelectionMaintainer(
            Device device,
            UUID storeId,
            int bucketId,
            BucketIndex index,
            BucketReader reader,
            CatalogueFileSet catalogue) {
        this.device = device;
        this.storeId = storeId;
        this.bucketId = bucketId;
        this.index = index;
        this.reader = reader;
        this.catalogue = catalogue;
        IndexOptions options = index.options();
        task =
                new BackgroundTask(
                        "building the selection index of bucket " + bucketId,
                        options.listing(),
                        options,
                        this::runStep);
        readTask =
                new BackgroundTask(
                        "reading a segment for the selection index of bucket " + bucketId,
                        options.rebuilding(),
                        options,
                        this::readNext);
    }

    SelectionIndex selections() {
        return selections;
    }

    /** Schedules the work for the segments that the catalogue has completed. */
    void request() {
        task.request();
    }

    @Override
    public void onUnreadable(SelectionFile file, IOException cause) {
        unreadable.put(file, cause);
        task.request();
    }

    @Override
    public void onColdRead(int segment) {
        if (wantedColdSegments.add(segment)) {
            task.request();
        }
    }

    /** Stores the result of the catalogue's pass. A failure must not delay the catalogue. */
    void add(CatalogueFileId id, SelectionBuilder builder) {
        try {
            load();
            // Parts have many short chunks, which must not displace all sealed segments.
            long partBytes =
                    filesOf(id.firstSegment()).values().stream()
                            .mapToLong(SelectionFile::heapBytes)
                            .sum();
            if (!isComplete(id.firstSegment()) && partBytes <= maxHeapBytes / 2) {
                write(id, builder);
            }
        } catch (IOException e) {
            LOG.debug("cannot write {}; the segment will be read again", pathOf(id), e);
        }
    }

    private boolean runStep() throws IOException {
        int sealed;
        try (CatalogueFileSet.FileSnapshot held = catalogue.snapshot()) {
            sealed = held.end().segment();
        }
        load();
        dropUnreadable();
        writeRebuilt();
        for (int segment = examined.previousClearBit(sealed - 1);
                segment >= 0;
                segment = examined.previousClearBit(segment)) {
            if (!isComplete(segment)) {
                SelectionBuilder joined = joinParts(segment);
                if (joined != null) {
                    write(wholeOf(segment), joined);
                    return true;
                }
                missing.add(segment);
            }
            examined.set(segment);
        }
        if (!missing.isEmpty()) {
            readTask.request();
        }
        return false;
    }

    /** Keeps the result until the write succeeds, so that a full disk causes no further reads. */
    private void writeRebuilt() throws IOException {
        for (Map.Entry<Integer, SelectionBuilder> entry : Map.copyOf(rebuilt).entrySet()) {
            write(wholeOf(entry.getKey()), entry.getValue());
            wantedColdSegments.remove(entry.getKey());
            rebuilt.remove(entry.getKey());
        }
    }

    /** Tries the segments in turn, newest first, so that an unreadable segment blocks no other. */
    private boolean readNext() throws IOException {
        if (!rebuilt.isEmpty()) {
            return false;
        }
        Optional<Integer> next =
                Stream.concat(
                                missing.headSet(lastTried).reversed().stream(),
                                missing.reversed().stream())
                        .filter(id -> !reader.isArchived(id) || wantedColdSegments.contains(id))
                        .findFirst();
        if (next.isPresent()) {
            lastTried = next.get();
            rebuilt.put(lastTried, MappedPages.read(() -> readSegment(lastTried)));
            task.request();
        }
        return false;
    }

    private void load() throws IOException {
        if (isLoaded) {
            return;
        }
        int buckets = MetaFile.readIfUndamaged(device).map(MetaFile::bucketCount).orElse(1);
        maxHeapBytes = Share.SELECTION_INDEX.bytes() / buckets;
        for (String name : device.list(CatalogueFileId.directory(bucketId))) {
            Optional<CatalogueFileId> id =
                    CatalogueFileId.parse(
                            storeId, bucketId, name.replace(SUFFIX, CATALOGUE_SUFFIX));
            if (name.endsWith(SUFFIX) && id.isPresent()) {
                load(id.get());
            }
        }
        isLoaded = true;
    }

    private void load(CatalogueFileId id) throws IOException {
        if (id.end().segment() <= index.tablesEnd().segment()
                && !(id.isPart() && isComplete(id.firstSegment()))) {
            try {
                publish(id, SelectionFile.open(device, storeId, pathOf(id)));
                return;
            } catch (IOException e) {
                if (!SelectionFile.needsRebuild(e)) {
                    throw e;
                }
                warnOfRebuild(pathOf(id), e);
            }
        }
        device.delete(pathOf(id));
    }

    private void dropUnreadable() throws IOException {
        for (SelectionFile file : List.copyOf(unreadable.keySet())) {
            IOException cause = Objects.requireNonNull(unreadable.remove(file));
            // A read also fails if its file has just been replaced.
            if (files.values().stream().anyMatch(ofSegment -> ofSegment.values().remove(file))) {
                warnOfRebuild(file.path(), cause);
                unload(file);
                examined.clear();
                device.delete(file.path());
            }
        }
    }

    private void warnOfRebuild(String path, IOException cause) {
        LOG.warn(
                "rebuilding the selection index {}: {}", device.describe(path), cause.getMessage());
    }

    /** Returns the contents of a segment's parts, or null if a part is missing or corrupt. */
    private @Nullable SelectionBuilder joinParts(int segment) {
        SelectionBuilder builder = new SelectionBuilder();
        int count = filesOf(segment).size();
        try {
            for (int part = 0; part < count; part++) {
                SelectionFile file =
                        filesOf(segment).get(wholeOf(segment).ofPart(part, part == count - 1));
                if (file == null) {
                    return null;
                }
                builder.add(file);
            }
            builder.joinChunks();
        } catch (IOException e) {
            warnOfRebuild(pathOf(wholeOf(segment)), e);
            return null;
        }
        return count == 0 ? null : builder;
    }

    private SelectionBuilder readSegment(int segment) throws IOException {
        SelectionBuilder builder = new SelectionBuilder();
        try (FrameCursor cursor = reader.cursor()) {
            new SegmentRowScanner(segment, task::isClosed)
                    .forEachFrame(index.framesOf(segment), cursor, builder::add);
        }
        builder.joinChunks();
        return builder;
    }

    private void write(CatalogueFileId id, SelectionBuilder builder) throws IOException {
        MappedPages.throwPendingError();
        device.createDirectories(CatalogueFileId.directory(bucketId));
        publish(id, builder.writeTo(device, storeId, pathOf(id)));
    }

    /** Adds a file, which supersedes the segment's parts from its own start on. */
    private void publish(CatalogueFileId id, SelectionFile file) throws IOException {
        Map<CatalogueFileId, SelectionFile> ofSegment =
                files.computeIfAbsent(id.firstSegment(), _ -> new LinkedHashMap<>());
        List<SelectionFile> superseded = new ArrayList<>();
        for (CatalogueFileId other : List.copyOf(ofSegment.keySet())) {
            if (other.equals(id) || !id.isPart() || (isLoaded && other.part() >= id.part())) {
                superseded.add(ofSegment.remove(other));
            }
        }
        ofSegment.put(id, file);
        selections.add(file);
        heapBytes += file.heapBytes();
        superseded.forEach(this::unload);
        missing.remove(id.firstSegment());
        examined.clear(id.firstSegment());
        for (SelectionFile old : superseded) {
            if (!old.path().equals(file.path())) {
                device.delete(old.path());
            }
        }
        while (heapBytes > maxHeapBytes) {
            evictOldestSegment();
        }
    }

    /** Keeps the file of a whole segment, for a restart with a larger heap. */
    private void evictOldestSegment() throws IOException {
        if (firstRetained == 0) {
            LOG.warn(
                    "the selection index of bucket {} exceeds its heap share, so filtered reads"
                            + " scan the oldest segments: give the server more memory",
                    bucketId);
        }
        firstRetained = Math.max(firstRetained, files.firstKey() + 1);
        missing.headSet(firstRetained).clear();
        Map<CatalogueFileId, SelectionFile> evicted = files.pollFirstEntry().getValue();
        evicted.values().forEach(this::unload);
        for (CatalogueFileId id : evicted.keySet()) {
            if (id.isPart()) {
                device.delete(pathOf(id));
            }
        }
    }

    private void unload(SelectionFile file) {
        selections.remove(file);
        heapBytes -= file.heapBytes();
    }

    private Map<CatalogueFileId, SelectionFile> filesOf(int segment) {
        return files.getOrDefault(segment, Map.of());
    }

    private boolean isComplete(int segment) {
        return segment < firstRetained || filesOf(segment).containsKey(wholeOf(segment));
    }

    private CatalogueFileId wholeOf(int segment) {
        return new CatalogueFileId(storeId, bucketId, segment, segment);
    }

    private static String pathOf(CatalogueFileId id) {
        return id.path().replace(CATALOGUE_SUFFIX, SUFFIX);
    }

    @Override
    public void close() {
        task.close();
        readTask.close();
    }
}
