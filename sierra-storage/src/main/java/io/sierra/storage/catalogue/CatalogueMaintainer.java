package io.sierra.storage.catalogue;

import io.sierra.storage.concurrent.Published;
import io.sierra.storage.index.BackgroundTask;
import io.sierra.storage.index.BucketIndex;
import io.sierra.storage.index.IndexOptions;
import io.sierra.storage.index.MergeScheduler;
import io.sierra.storage.index.SegmentRange;
import io.sierra.storage.index.WritePace;
import io.sierra.storage.io.Device;
import io.sierra.storage.read.BucketReader;
import io.sierra.storage.read.FrameCursor;
import io.sierra.storage.resources.HeapBudgetPlan;
import io.sierra.storage.selection.SelectionIndex;
import io.sierra.storage.selection.SelectionIndexBuilder;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Maintains a bucket's catalogue in the background: writes files for the events whose index is
 * flushed, merges the files, and removes expired events from them on request.
 */
final class CatalogueMaintainer implements AutoCloseable {
    /** Number of segments that may lack a catalogue file before they count as a backlog. */
    private static final int MAX_WAITING = 2;

    /** Pause after each segment of a backlog, as a multiple of the time that the segment took. */
    private static final int PAUSE_FACTOR = 2;

    /** Above this many pending frames, a file is written without throttling. */
    private static final int MAX_WAITING_FRAMES = 100_000;

    /** Maximum number of frames per file, because their rows are buffered on the heap. */
    private static final int MAX_FRAMES = 200_000;

    /** The heap for each event of a file, including room for the rest of the process. */
    private static final int HEAP_BYTES_PER_EVENT = 768;

    /** Maximum parts per segment, because corrupt frames would otherwise add parts forever. */
    private static final int MAX_PARTS = 100;

    private static final BucketIndex.TablesEnd NOTHING = new BucketIndex.TablesEnd(0, 0);

    private final Device device;
    private final UUID storeId;
    private final int bucketId;
    private final BucketIndex index;
    private final BucketReader reader;
    private final CatalogueFileSet files;
    private final ExpiredRowFileStore expired;
    private final BackgroundTask buildTask;
    private final MergeScheduler lanes;
    private final SelectionIndexMaintainer selections;

    /** The end of the index tables when the catalogue last caught up with them. */
    @Published private volatile BucketIndex.TablesEnd caughtUpTo = NOTHING;

    /** Expiry deltas to apply, whose segments have been compacted. */
    private final AtomicReference<List<ExpiredRowFileStore.DeltaId>> toSubtract =
            new AtomicReference<>(List.of());

    /** Callback that runs once, at the next change of the files. */
    private final AtomicReference<@Nullable Runnable> changeListener = new AtomicReference<>();

    /** Number of running merges. Compaction waits for them, and blocks new merges. */
    private final AtomicInteger merges = new AtomicInteger();

    @Published private volatile boolean isCompacting;

    /** Starts building the missing catalogue files. */
    CatalogueMaintainer(
            Device device,
            UUID storeId,
            int bucketId,
            BucketIndex index,
            BucketReader reader,
            CatalogueFileSet files,
            ExpiredRowFileStore expired) {
        this.device = device;
        this.expired = expired;
        this.storeId = storeId;
        this.bucketId = bucketId;
        this.index = index;
        this.reader = reader;
        this.files = files;
        selections = new SelectionIndexMaintainer(device, storeId, bucketId, index, reader, files);
        String name = "the stream list of bucket " + bucketId;
        IndexOptions options = index.options();
        buildTask =
                new BackgroundTask("building " + name, options.listing(), options, this::runStep);
        lanes = index.newMergeScheduler(name, new MergeableFiles());
        index.setFlushListener(buildTask::schedule);
        buildTask.schedule();
    }

    SelectionIndex selections() {
        return selections.selections();
    }

    /** Drops a file that a read found corrupt, and schedules its rebuild. */
    void replace(CorruptCatalogueException e) throws IOException {
        files.drop(e);
        caughtUpTo = NOTHING;
        buildTask.schedule();
    }

    /** Durably deletes the files of a segment and of all later ones, and rebuilds them. */
    void rebuildFrom(int segment) throws IOException {
        var _ = files.dropFrom(segment);
        caughtUpTo = NOTHING;
        buildTask.schedule();
    }

    /** Returns true if some events may have a flushed index but no catalogue file. */
    boolean hasBacklog() {
        return !caughtUpTo.equals(index.flushedPosition());
    }

    /** Returns the message of the last failure, or null once the work has succeeded. */
    @Nullable String lastError() {
        return buildTask.lastError();
    }

    /** Sets a callback that runs once, on any thread, at the next change of the files. */
    void onNextChange(Runnable action) {
        changeListener.set(action);
    }

    private void notifyListener() {
        Runnable action = changeListener.getAndSet(null);
        if (action != null) action.run();
    }

    /** Schedules these expiry deltas to be applied and then deleted. */
    void subtract(List<ExpiredRowFileStore.DeltaId> ids) {
        toSubtract.set(ids);
        buildTask.schedule();
    }

    private boolean runStep() throws IOException {
        selections.request(); // runs after this step
        boolean hasMore = buildNextFile();
        return compact() || hasMore;
    }

    /** Applies the pending deltas if possible; returns true if files must be rebuilt instead. */
    private boolean compact() throws IOException {
        List<ExpiredRowFileStore.DeltaId> requested = toSubtract.get();
        if (requested.isEmpty()) return false;
        isCompacting = true;
        if (merges.get() > 0) return false; // the last merge to finish retries
        try (CatalogueFileSet.FileSetView held = files.snapshot()) {
            if (!held.isComplete() || !files.hasWhole(requested.getLast().segment())) return false;
            List<ExpiredRowFileStore.DeltaId> ids =
                    expired.list().stream().filter(requested::contains).toList();
            if (!new CatalogueCompactor(device, files, expired, buildTask::isClosed)
                    .run(ids, held.files())) {
                caughtUpTo = NOTHING;
                return true;
            }
            toSubtract.compareAndSet(requested, List.of());
            notifyListener();
            return false;
        } finally {
            isCompacting = false;
            lanes.scheduleDueMerges();
        }
    }

    /** Builds the first missing file; returns true if another step should follow immediately. */
    private boolean buildNextFile() throws IOException {
        BucketIndex.TablesEnd indexed = index.flushedPosition();
        CatalogueFileId.FilePosition next;
        Map<Integer, Long> ends;
        try (CatalogueFileSet.FileSetView held = files.snapshot()) {
            next = held.end();
            ends = held.sequenceEnds();
        }
        lanes.scheduleDueMerges();
        int waiting = indexed.segment() - next.segment();
        long start = System.nanoTime();
        long[] frames = index.frameLocationsOf(next.segment(), id -> ends.getOrDefault(id, 0L));
        boolean fitsInOneFile = frames.length <= MAX_FRAMES || next.part() >= MAX_PARTS;
        if (waiting > 0 || frames.length > 0) {
            boolean isLate = waiting <= MAX_WAITING && frames.length > MAX_WAITING_FRAMES;
            fitsInOneFile &=
                    buildFile(
                            next,
                            /* isLast= */ waiting > 0 && fitsInOneFile,
                            fitsInOneFile ? frames : Arrays.copyOf(frames, MAX_FRAMES),
                            isLate ? WritePace.PROMPT : WritePace.STEADY);
        }
        if (waiting <= 0 && fitsInOneFile) {
            caughtUpTo = indexed; // do not retry, or corrupt frames would be reread forever
            return false;
        }
        if (waiting <= MAX_WAITING) return true;
        long workMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start);
        buildTask.scheduleAfter(PAUSE_FACTOR * workMillis);
        return false;
    }

    /** Returns false if the heap did not suffice for all frames. */
    private boolean buildFile(
            CatalogueFileId.FilePosition place, boolean isLast, long[] frames, WritePace pace)
            throws IOException {
        int segment = place.segment();
        SegmentCatalogueRowBuilder scanner =
                new SegmentCatalogueRowBuilder(segment, buildTask::isClosed);
        if (place.part() < MAX_PARTS)
            scanner.limitTo(HeapBudgetPlan.CURRENT.heapBytes() / HEAP_BYTES_PER_EVENT);
        SelectionIndexBuilder events = new SelectionIndexBuilder();
        EventRowAggregator rows;
        try (FrameCursor cursor = reader.cursor()) {
            rows = scanner.read(frames, cursor, events);
        }
        CatalogueFileId id =
                idOf(new SegmentRange(segment, segment))
                        .ofPart(place.part(), isLast && !scanner.isIncomplete());
        if (id.isPart()) files.deletePartsFrom(place);
        selections.add(id, events);
        writeRows(place, id, rows, pace);
        return !scanner.isIncomplete();
    }

    private void writeRows(
            CatalogueFileId.FilePosition place,
            CatalogueFileId id,
            EventRowAggregator rows,
            WritePace pace)
            throws IOException {
        if (!index.mayHaveExpiredEvents()) {
            write(id, rows.cursor(), () -> pace);
            return;
        }
        RowCursor marked;
        try (CatalogueFileSet.FileSetView held = files.snapshot()) {
            if (!held.end().equals(place)) return; // an earlier file was dropped
            marked = FirstStreamRowFlagger.mark(rows, held, _ -> false, reader);
        } catch (CorruptCatalogueException e) {
            replace(e);
            return;
        }
        write(id, marked, () -> pace);
    }

    private void write(CatalogueFileId id, RowCursor rows, Supplier<WritePace> pace)
            throws IOException {
        new CatalogueFileWriter(device, buildTask::isClosed).write(id, rows, pace);
        files.add(CatalogueFile.open(device, id));
        notifyListener();
    }

    private CatalogueFileId idOf(SegmentRange range) {
        return new CatalogueFileId(storeId, bucketId, range.first(), range.last());
    }

    private final class MergeableFiles implements MergeScheduler.Merged {
        @Override
        public List<SegmentRange> ranges() {
            return files.ids().stream()
                    .takeWhile(id -> !id.isPart())
                    .map(CatalogueFileId::segments)
                    .toList();
        }

        @Override
        public Set<SegmentRange> shrunkenFiles() {
            return files.shrunken();
        }

        @Override
        public int unjoinedSegmentCount() {
            return (int) lastParts().count();
        }

        private Stream<CatalogueFileId> lastParts() {
            return files.ids().stream().filter(id -> id.isPart() && id.endsSegment());
        }

        @Override
        public boolean joinNextSegmentParts(Supplier<WritePace> pace) throws IOException {
            Optional<CatalogueFileId> last = lastParts().findFirst();
            return last.isPresent() && merge(last.get().segments(), pace);
        }

        @Override
        public boolean merge(SegmentRange range, Supplier<WritePace> pace) throws IOException {
            merges.incrementAndGet();
            boolean isMerged = false;
            try {
                isMerged = !isCompacting && mergeFiles(range, pace);
                return isMerged;
            } finally {
                merges.decrementAndGet();
                if (isCompacting || (isMerged && !toSubtract.get().isEmpty())) buildTask.schedule();
            }
        }

        private boolean mergeFiles(SegmentRange range, Supplier<WritePace> pace)
                throws IOException {
            try (CatalogueFileSet.FileSetView held = files.snapshot()) {
                if (held.end().segment() <= range.last()) return false; // an input was dropped
                List<CatalogueFile> inputs = CatalogueFileSet.within(range, held.files());
                if (inputs.size() == 1) return false; // dropped and rebuilt as one file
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

    /** Cancels the running work, and starts no more. */
    @Override
    public void close() {
        buildTask.stop();
        selections.close();
        lanes.close();
        buildTask.close();
    }
}
