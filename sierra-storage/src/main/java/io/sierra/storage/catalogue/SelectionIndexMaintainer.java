package io.sierra.storage.catalogue;

import io.sierra.storage.index.BackgroundTask;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.selection.SelectionIndex;
import io.sierra.storage.selection.SelectionIndexBuilder;
import io.sierra.storage.selection.SparseChunkTable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a bucket's {@link SelectionIndex}, which lists events by name and stream category, up to
 * date in the background. Building the stream catalogue also yields an index file for each part of
 * a segment. This class joins these files once the segment is sealed. It reads the segment itself
 * if its file is missing or corrupt, or lists fewer expired events than the catalogue.
 *
 * <p>Only the catalogue's thread changes the files.
 */
final class SelectionIndexMaintainer implements SelectionIndex.Maintainer, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(SelectionIndexMaintainer.class);

    private final BucketIndex index;
    private final BucketReader reader;
    private final CatalogueFileSet catalogue;
    private final SelectionIndex selections = new SelectionIndex(this);
    private final SelectionIndexFileSet files;
    private final BackgroundTask task;

    /**
     * Reads segments on the thread for long work, so that cold storage cannot delay the catalogue.
     */
    private final BackgroundTask readTask;

    /**
     * The sealed segments that must be read, with the catalogue's count of their expired events.
     */
    private final NavigableMap<Integer, Long> unread = new ConcurrentSkipListMap<>();

    /** The segment that has been read, until its file is written. */
    private final AtomicReference<@Nullable Rebuilt> rebuilt = new AtomicReference<>();

    /** The segments in whose files a read has failed. */
    private final Set<Integer> suspect = ConcurrentHashMap.newKeySet();

    /**
     * Reading cold storage may cost money, so a segment there is indexed only once a read needs it.
     */
    private final Set<Integer> wantedColdSegments = ConcurrentHashMap.newKeySet();

    /** The segment that {@link #readTask} tried last. Confined to that task. */
    private int lastTried;

    private record Rebuilt(int segment, long expiredEvents, SelectionIndexBuilder contents) {}

    SelectionIndexMaintainer(
            Device device,
            UUID storeId,
            int bucketId,
            BucketIndex index,
            BucketReader reader,
            CatalogueFileSet catalogue) {
        this.index = index;
        this.reader = reader;
        this.catalogue = catalogue;
        files = new SelectionIndexFileSet(device, storeId, bucketId, index, selections);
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

    /** Schedules the work for the segments that the catalogue has completed or compacted. */
    void request() {
        task.schedule();
    }

    @Override
    public @Nullable SparseChunkTable retiredTableOf(int partitionId, long sequence)
            throws IOException {
        return files.retiredTableOf(partitionId, sequence);
    }

    @Override
    public void onUnreadableFile(String path) {
        suspect.add(files.segmentOf(path));
        task.schedule();
    }

    @Override
    public void onIndexFileNeeded(int segment) {
        if (unread.containsKey(segment) && wantedColdSegments.add(segment)) {
            task.schedule();
        }
    }

    /** Stores the result of the catalogue's pass. A failure must not delay the catalogue. */
    void add(CatalogueFileId id, SelectionIndexBuilder builder) {
        int segment = id.firstSegment();
        try {
            files.load();
            if (!files.isComplete(segment) && files.hasRoomForPartOf(segment)) {
                MappedPageGuard.throwPendingError();
                files.write(id, builder);
            }
        } catch (IOException e) {
            LOG.debug("cannot index segment {}, which will be read again", segment, e);
        }
    }

    private boolean runStep() throws IOException {
        long[] expiredEvents;
        try (CatalogueFileSet.FileSetView held = catalogue.snapshot()) {
            expiredEvents = held.expiredEvents();
        }
        int expiredEnd = expiredEvents.length;
        while (expiredEnd > 0 && expiredEvents[expiredEnd - 1] == 0) {
            expiredEnd--;
        }
        files.retireBefore(expiredEnd);
        files.load();
        for (int segment : List.copyOf(suspect)) {
            suspect.remove(segment);
            files.dropCorrupt(segment);
        }
        writeRebuilt();
        for (int segment = expiredEvents.length - 1; segment >= 0; segment--) {
            if (examine(segment, expiredEvents[segment])) {
                return true;
            }
        }
        if (!unread.isEmpty()) {
            readTask.schedule();
        }
        return false;
    }

    /** Decides whether a sealed segment must be read. Returns true if its parts were joined. */
    private boolean examine(int segment, long expiredEvents) throws IOException {
        boolean isComplete = files.isComplete(segment);
        if (!isComplete && !unread.containsKey(segment)) {
            SelectionIndexBuilder joined = files.joinParts(segment);
            if (joined != null) {
                files.writeWhole(segment, joined, /* expiredEvents= */ 0);
                return true;
            }
        }
        if (!isComplete || files.isStale(segment, expiredEvents)) {
            unread.put(segment, expiredEvents);
        } else {
            unread.remove(segment);
        }
        return false;
    }

    /** Keeps the result until the write succeeds, so that a full disk causes no further reads. */
    private void writeRebuilt() throws IOException {
        Rebuilt result = rebuilt.get();
        if (result != null) {
            files.writeWhole(result.segment, result.contents, result.expiredEvents);
            unread.remove(result.segment);
            wantedColdSegments.remove(result.segment);
            rebuilt.set(null);
        }
    }

    /** Tries the segments in turn, newest first, so that an unreadable segment blocks no other. */
    private boolean readNext() throws IOException {
        if (rebuilt.get() != null) {
            return false;
        }
        Optional<Map.Entry<Integer, Long>> next =
                Stream.of(unread.headMap(lastTried, /* inclusive= */ false), unread)
                        .flatMap(segments -> segments.reversed().entrySet().stream())
                        .filter(entry -> mayRead(entry.getKey()))
                        .findFirst();
        if (next.isPresent()) {
            lastTried = next.get().getKey();
            SelectionIndexBuilder contents = MappedPageGuard.read(() -> readSegment(lastTried));
            rebuilt.set(new Rebuilt(lastTried, next.get().getValue(), contents));
            task.schedule();
        }
        return false;
    }

    private boolean mayRead(int segment) {
        return !reader.isArchived(segment) || wantedColdSegments.contains(segment);
    }

    private SelectionIndexBuilder readSegment(int segment) throws IOException {
        SelectionIndexBuilder builder = new SelectionIndexBuilder();
        try (FrameCursor cursor = reader.cursor()) {
            new SegmentCatalogueRowBuilder(segment, task::isClosed)
                    .forEachFrame(index.frameLocationsOf(segment), cursor, builder::add);
        }
        builder.joinChunks();
        return builder;
    }

    @Override
    public void close() {
        task.close();
        readTask.close();
    }
}
