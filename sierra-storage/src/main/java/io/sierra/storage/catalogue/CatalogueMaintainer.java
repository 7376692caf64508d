package io.sierra.storage.catalogue;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.index.BackgroundTask;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.index.MergeLanes;
import io.sierra.storage.index.SegmentRange;
import io.sierra.storage.index.WritePace;
import io.sierra.storage.io.Device;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.FrameCursor;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Makes the files of a bucket's catalogue in the background, for the events that the index has in
 * tables, and has them merged as those are. Takes expired events off them, too, when it is asked
 * to.
 */
final class CatalogueMaintainer implements AutoCloseable {
    /** Most segments that may lack their file without being a backlog. */
    private static final int MAX_WAITING = 2;

    /** Length of the rest after each segment of a backlog, as a multiple of the work. */
    private static final int REST_FACTOR = 2;

    /** Frames that may wait for their file before it is written without a rest. */
    private static final int MAX_WAITING_FRAMES = 100_000;

    /** Frames of one file, whose rows are on the heap until it is written. */
    private static final int MAX_FRAMES = 200_000;

    /** Parts after which the rest of a segment is one: damaged frames never get into any. */
    private static final int MAX_PARTS = 100;

    private static final BucketIndex.TablesEnd NOTHING = new BucketIndex.TablesEnd(0, 0);

    private final Device device;
    private final UUID storeId;
    private final int bucketId;
    private final BucketIndex index;
    private final BucketReader reader;
    private final CatalogueFileSet files;
    private final ExpiryDeltaStore expired;
    private final BackgroundTask making;
    private final MergeLanes lanes;

    /** End of the index's tables when all of their events last had files. */
    @Published private volatile BucketIndex.TablesEnd filed = NOTHING;

    /** Rows that are to be taken off; their segments have been written again. */
    private final AtomicReference<List<ExpiryDeltaStore.Id>> toSubtract =
            new AtomicReference<>(List.of());

    /** Called once, when files have changed. */
    private final AtomicReference<@Nullable Runnable> waiter = new AtomicReference<>();

    /** Merges under way. None begins while files are thinned, which waits for the others. */
    private final AtomicInteger merges = new AtomicInteger();

    @Published private volatile boolean isThinning;

    /** Begins to make the files that are missing. */
    CatalogueMaintainer(
            Device device,
            UUID storeId,
            int bucketId,
            BucketIndex index,
            BucketReader reader,
            CatalogueFileSet files,
            ExpiryDeltaStore expired) {
        this.device = device;
        this.expired = expired;
        this.storeId = storeId;
        this.bucketId = bucketId;
        this.index = index;
        this.reader = reader;
        this.files = files;
        String name = "the stream list of bucket " + bucketId;
        IndexOptions options = index.options();
        making = new BackgroundTask("building " + name, options.listing(), options, this::doNext);
        lanes = index.lanesFor(name, new Merges());
        index.onSealed(making::request);
        making.request();
    }

    /** Has a file made again that a read has found to be damaged. */
    void replace(CorruptCatalogueException e) throws IOException {
        files.drop(e);
        filed = NOTHING;
        making.request();
    }

    /** Durably deletes the files of a segment and of all later ones, and rebuilds them. */
    void rebuildFrom(int segment) throws IOException {
        var _ = files.dropFrom(segment);
        filed = NOTHING;
        making.request();
    }

    /** Whether there may be events that have a table of the index and no file. */
    boolean isBehind() {
        return !filed.equals(index.tablesEnd());
    }

    /** Last failure, null once the work has succeeded. */
    @Nullable String lastError() {
        return making.lastError();
    }

    /** Has an action run once, on any thread, when files have changed. */
    void onNextChange(Runnable action) {
        waiter.set(action);
    }

    private void tellWaiter() {
        Runnable action = waiter.getAndSet(null);
        if (action != null) action.run();
    }

    /** Has these rows taken off, and deleted. */
    void subtract(List<ExpiryDeltaStore.Id> ids) {
        toSubtract.set(ids);
        making.request();
    }

    private boolean doNext() throws IOException {
        boolean hasMore = makeNext();
        return thin() || hasMore;
    }

    /**
     * Takes expired events off the files if that can be done now; true if files are missing then.
     */
    private boolean thin() throws IOException {
        List<ExpiryDeltaStore.Id> asked = toSubtract.get();
        if (asked.isEmpty()) return false;
        isThinning = true;
        if (merges.get() > 0) return false; // the last one asks again
        try (CatalogueFileSet.Held held = files.hold()) {
            if (!held.areAll() || !files.hasWhole(asked.getLast().segment())) return false;
            List<ExpiryDeltaStore.Id> ids = expired.list().stream().filter(asked::contains).toList();
            if (!new CatalogueCompactor(device, files, expired, making::isClosed).run(ids, held.files())) {
                filed = NOTHING;
                return true;
            }
            toSubtract.compareAndSet(asked, List.of());
            tellWaiter();
            return false;
        } finally {
            isThinning = false;
            lanes.request();
        }
    }

    /** Makes the first file that is missing; false if there is nothing to do now. */
    private boolean makeNext() throws IOException {
        BucketIndex.TablesEnd indexed = index.tablesEnd();
        CatalogueFileId.Place next;
        Map<Integer, Long> ends;
        try (CatalogueFileSet.Held held = files.hold()) {
            next = held.end();
            ends = held.sequenceEnds();
        }
        lanes.request();
        int waiting = indexed.segment() - next.segment();
        long start = System.nanoTime();
        long[] frames = index.framesOf(next.segment(), id -> ends.getOrDefault(id, 0L));
        boolean areAll = frames.length <= MAX_FRAMES || next.part() >= MAX_PARTS;
        if (waiting > 0 || frames.length > 0) {
            boolean isLate = waiting <= MAX_WAITING && frames.length > MAX_WAITING_FRAMES;
            make(
                    next,
                    /* isLast= */ waiting > 0 && areAll,
                    areAll ? frames : Arrays.copyOf(frames, MAX_FRAMES),
                    isLate ? WritePace.PROMPT : WritePace.STEADY);
        }
        if (waiting <= 0 && areAll) {
            filed = indexed; // and no second try: damaged frames would be read again and again
            return false;
        }
        if (waiting <= MAX_WAITING) return true;
        long workMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
        making.requestAfter(REST_FACTOR * workMillis);
        return false;
    }

    private void make(CatalogueFileId.Place place, boolean isLast, long[] frames, WritePace pace)
            throws IOException {
        int segment = place.segment();
        CatalogueFileId id = idOf(new SegmentRange(segment, segment)).ofPart(place.part(), isLast);
        if (id.isPart()) files.deletePartsFrom(place);
        EventRowAggregator rows;
        try (FrameCursor cursor = reader.cursor()) {
            rows = new SegmentRowScanner(segment, making::isClosed).read(frames, cursor);
        }
        if (!index.mayHaveExpired()) {
            write(id, rows.cursor(), () -> pace);
            return;
        }
        RowCursor marked;
        try (CatalogueFileSet.Held held = files.hold()) {
            if (!held.end().equals(place)) return; // an earlier one was dropped meanwhile
            marked = StreamStartMarker.marked(rows, held, _ -> false, reader);
        } catch (CorruptCatalogueException e) {
            replace(e);
            return;
        }
        write(id, marked, () -> pace);
    }

    private void write(CatalogueFileId id, RowCursor rows, Supplier<WritePace> pace) throws IOException {
        new CatalogueFileWriter(device, making::isClosed).write(id, rows, pace);
        files.add(CatalogueFile.open(device, id));
        tellWaiter();
    }

    private CatalogueFileId idOf(SegmentRange range) {
        return new CatalogueFileId(storeId, bucketId, range.first(), range.last());
    }

    private final class Merges implements MergeLanes.Merged {
        @Override
        public List<SegmentRange> ranges() {
            return files.ids().stream()
                    .takeWhile(id -> !id.isPart())
                    .map(CatalogueFileId::segments)
                    .toList();
        }

        @Override
        public int unjoined() {
            return (int) lastParts().count();
        }

        private Stream<CatalogueFileId> lastParts() {
            return files.ids().stream().filter(id -> id.isPart() && id.endsSegment());
        }

        @Override
        public boolean joinNext(Supplier<WritePace> pace) throws IOException {
            Optional<CatalogueFileId> last = lastParts().findFirst();
            return last.isPresent() && merge(last.get().segments(), pace);
        }

        @Override
        public boolean merge(SegmentRange range, Supplier<WritePace> pace) throws IOException {
            merges.incrementAndGet();
            boolean isMerged = false;
            try {
                isMerged = !isThinning && mergeFiles(range, pace);
                return isMerged;
            } finally {
                merges.decrementAndGet();
                if (isThinning || (isMerged && !toSubtract.get().isEmpty())) making.request();
            }
        }

        private boolean mergeFiles(SegmentRange range, Supplier<WritePace> pace)
                throws IOException {
            try (CatalogueFileSet.Held held = files.hold()) {
                if (held.end().segment() <= range.last()) return false; // one was dropped meanwhile
                List<CatalogueFile> inputs = CatalogueFileSet.within(range, held.files());
                if (inputs.size() == 1) return false; // and is made again in one piece
                write(
                        idOf(range),
                        new MergingRowCursor(inputs.stream().map(CatalogueFile::rows).toList()),
                        pace);
                return true;
            } catch (CorruptCatalogueException e) {
                replace(e);
                return false;
            }
        }
    }

    /** Cancels the work under way, and begins no more. */
    @Override
    public void close() {
        making.stop();
        lanes.close();
        making.close();
    }
}
