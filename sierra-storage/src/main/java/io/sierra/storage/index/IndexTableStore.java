package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.segment.RecoveryBookmark;
import io.sierra.storage.segment.SegmentCheckpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes, opens and deletes the index files of one bucket. No two threads write the same files: the
 * flush thread owns new tables, a merge owns the segments that it has claimed in {@link
 * MergeScheduler}, and {@link IndexReplacer} holds a lock.
 *
 * <pre>
 * table      order of steps
 * part       delete bookmarks from this part on; write the files; write the bookmark
 * segment    write the files; delete the part files; publish
 * run        write the files and read them back; publish; delete the input tables
 * reindexed  rename each file over the stale file; either version is usable
 * </pre>
 */
final class IndexTableStore {
    /** An optional merge requires this multiple of its input size in free disk space. */
    private static final int IDLE_MERGE_FREE_SPACE_FACTOR = 8;

    /** Maximum number of events that a rebuild keeps on the heap before it spills a part. */
    private static final int MAX_REBUILD_HEAP_EVENTS = 100_000;

    private final Device device;
    private final MappingCache mappings;
    private final String bucketDirectory;
    private final SegmentEventSource frames;
    private final BooleanSupplier cancelled;
    private final AtomicLong rebuildCount = new AtomicLong();

    IndexTableStore(
            Device device,
            MappingCache mappings,
            String bucketDirectory,
            SegmentEventSource frames,
            BooleanSupplier cancelled) {
        this.device = device;
        this.mappings = mappings;
        this.bucketDirectory = bucketDirectory;
        this.frames = frames;
        this.cancelled = cancelled;
    }

    IndexTable open(SegmentRange range) throws IOException {
        return IndexTable.open(mappings, bucketDirectory, range);
    }

    /** Opens newly written files, invalidating cached mappings of any files that they replaced. */
    private IndexTable openNew(SegmentRange range, SegmentPart part) throws IOException {
        device.syncDirectory(directory(range));
        invalidateMappings(range, part.fileNumber());
        return IndexTable.open(mappings, bucketDirectory, range, part);
    }

    private void invalidateMappings(SegmentRange range, int part) {
        for (IndexKind kind : IndexKind.values()) {
            mappings.invalidate(fileOf(range, part, kind).path());
        }
    }

    /** Opens a segment's part tables in order, up to the last one at which a scan can resume. */
    List<IndexTable> openParts(int segment) throws IOException {
        List<IndexTable> tables = new ArrayList<>();
        try {
            for (SegmentPart part : bookmarks(segment).parts()) {
                IndexTable table = openPart(segment, part);
                if (table == null) break;
                tables.add(table);
            }
            while (!tables.isEmpty() && !canResumeAfter(tables.getLast())) {
                tables.removeLast().discard();
            }
            return tables;
        } catch (IOException | RuntimeException | Error e) {
            tables.forEach(IndexTable::discard);
            throw e;
        }
    }

    private @Nullable IndexTable openPart(int segment, SegmentPart part) {
        try {
            return IndexTable.open(mappings, bucketDirectory, rangeOf(segment), part);
        } catch (IOException _) {
            return null; // the part can be rebuilt from the frames
        }
    }

    private boolean canResumeAfter(IndexTable table) throws IOException {
        int segment = table.segments().first();
        RecoveryBookmark end = table.part().to();
        return end == null
                ? frames.dataLengthBytes(segment) == table.dataLengthBytes()
                : frames.canResumeAt(segment, end);
    }

    /** Opens a segment's index; throws if it was built from data of a different length. */
    IndexTable openSegment(int segment) throws IOException {
        long expected = frames.dataLengthBytes(segment);
        IndexTable table = open(rangeOf(segment));
        if (expected == SegmentEventSource.UNKNOWN_LENGTH || expected == table.dataLengthBytes()) {
            return table;
        }
        IndexFile file = table.events().file();
        table.discard();
        throw file.corrupt(
                "built from " + table.dataLengthBytes() + " bytes of data, expected " + expected);
    }

    /** Replays a part's events, and returns the offset at which they end. Throws if cancelled. */
    long replay(int segment, SegmentPart part, IndexInputSink sink, LongConsumer readBytes)
            throws IOException {
        return CancellableSegmentReplay.run(frames, segment, part, sink, readBytes, cancelled);
    }

    /** Estimates the number of events between the start of a part and a later segment. */
    long eventsBetween(int segment, SegmentPart part, int laterSegment) {
        RecoveryBookmark from = part.from();
        long before =
                from == null
                        ? frames.sequenceCountBefore(segment)
                        : SegmentCheckpoint.sequenceCount(from.positions());
        return frames.sequenceCountBefore(laterSegment) - before;
    }

    boolean isCancelled() {
        return cancelled.getAsBoolean();
    }

    /** Rebuilds the index of a segment or part from the frames. */
    IndexTable rebuild(int segment, SegmentPart part, LongConsumer readBytes) throws IOException {
        IndexTable table;
        if (part.isWhole()) {
            table =
                    new SegmentRebuild(segment, WritePace.PROMPT, MAX_REBUILD_HEAP_EVENTS)
                            .run(readBytes);
        } else {
            OpenIndex index = new OpenIndex(segment, part);
            long end = replay(segment, part, index, readBytes);
            table = write(index, part, end, () -> WritePace.PROMPT);
        }
        rebuildCount.incrementAndGet();
        return table;
    }

    /** Builds the first index of a segment, with at most the given events on the heap. */
    IndexTable build(int segment, int maxHeapEvents) throws IOException {
        return new SegmentRebuild(segment, WritePace.PROMPT, maxHeapEvents).run(_ -> {});
    }

    /** Reindexes a segment after compaction. Throttled, and not counted as a rebuild. */
    IndexTable renew(int segment) throws IOException {
        return new SegmentRebuild(segment, WritePace.STEADY, MAX_REBUILD_HEAP_EVENTS).run(_ -> {});
    }

    boolean mayBeStale() {
        return frames.mayHaveExpiredEvents();
    }

    /** Rebuilds the index of a whole segment, spilling parts to disk to bound heap use. */
    private final class SegmentRebuild {
        private final int segment;
        private final List<IndexTable> written = new ArrayList<>();
        private final WritePace pace;
        private final int maxHeapEvents;
        private OpenIndex index;

        SegmentRebuild(int segment, WritePace pace, int maxHeapEvents) {
            this.maxHeapEvents = maxHeapEvents;
            this.pace = pace;
            this.segment = segment;
            this.index = new OpenIndex(segment);
        }

        IndexTable run(LongConsumer readBytes) throws IOException {
            try {
                long end = replay(segment, SegmentPart.WHOLE, this::add, readBytes);
                IndexTable table;
                if (written.isEmpty()) {
                    table = write(index, SegmentPart.WHOLE, end, () -> pace);
                } else {
                    writePart(end);
                    table = join(written, () -> pace);
                }
                return withoutParts(table);
            } catch (UncheckedIOException e) {
                throw e.getCause();
            } finally {
                written.forEach(IndexTable::discard);
            }
        }

        private void add(IndexInputSink.Item item) {
            try {
                if (index.eventAndGapCount() >= maxHeapEvents) writePart(item.frameFileOffset());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            index.accept(item);
        }

        private void writePart(long end) throws IOException {
            if (written.isEmpty()) deleteParts(segment);
            written.add(write(index, SegmentPart.temporary(written.size()), end, () -> pace));
            index = new OpenIndex(segment);
        }
    }

    /** Flushes a sealed index whose frames are durable, so that startup need not scan them. */
    IndexTable seal(OpenIndex index, Supplier<WritePace> pace) throws IOException {
        deleteBookmarksFrom(index.segmentNumber(), index.part());
        IndexTable table = write(index, index.part(), index.sealedLengthBytes(), pace);
        return table.isPart() ? marked(table) : withoutParts(table);
    }

    /** Flushes an index part without its bookmark; startup ignores parts that lack one. */
    IndexTable writeUnmarked(OpenIndex index, RecoveryBookmark end) throws IOException {
        deleteBookmarksFrom(index.segmentNumber(), index.part());
        return write(index, index.part().endingAt(end), end.fileOffset(), () -> WritePace.PROMPT);
    }

    void deleteBookmarksFrom(int segment, SegmentPart part) throws IOException {
        bookmarks(segment).deleteFrom(part.number());
    }

    void mark(IndexTable table) throws IOException {
        bookmarks(table.segments().first()).write(table.part(), table.dataLengthBytes());
    }

    /** Writes a new table's bookmark and returns the table; discards the table on failure. */
    IndexTable marked(IndexTable table) throws IOException {
        try {
            mark(table);
            return table;
        } catch (IOException | RuntimeException | Error e) {
            table.discard();
            throw e;
        }
    }

    /** Deletes the part files that a new segment table replaces; discards the table on failure. */
    IndexTable withoutParts(IndexTable table) throws IOException {
        try {
            deleteParts(table.segments().first());
            return table;
        } catch (IOException | RuntimeException | Error e) {
            table.discard();
            throw e;
        }
    }

    private IndexTable write(OpenIndex index, SegmentPart part, long end, Supplier<WritePace> pace)
            throws IOException {
        IndexBuilder writing = new IndexBuilder(device, cancelled, pace);
        frames.recordCorruption();
        SegmentRange range = rangeOf(index.segmentNumber());
        device.createDirectories(directory(range));
        for (IndexKind kind : IndexKind.values()) {
            writing.write(fileOf(range, part.fileNumber(), kind), index, end);
        }
        return openNew(range, part);
    }

    /** Joins all parts of a segment, given oldest first, into the segment's table. */
    IndexTable join(List<IndexTable> parts, Supplier<WritePace> pace) throws IOException {
        IndexTable last = parts.getLast();
        frames.recordCorruption();
        write(
                new IndexBuilder(device, cancelled, pace),
                last.segments(),
                parts,
                last.dataLengthBytes());
        return openNew(last.segments(), SegmentPart.WHOLE);
    }

    /**
     * Merges tables into a run. If the run replaces per-segment files, it is read back and compared
     * with its inputs.
     *
     * @param reindexed tables of reindexed segments, which override stale entries of the inputs
     * @param isAborted polled periodically; the merge fails once it returns true
     */
    IndexTable writeRun(
            SegmentRange range,
            List<IndexTable> inputs,
            List<IndexTable> reindexed,
            BooleanSupplier isAborted,
            Supplier<WritePace> pace)
            throws IOException {
        BooleanSupplier shouldStop = () -> cancelled.getAsBoolean() || isAborted.getAsBoolean();
        device.createDirectories(directory(range));
        writeRun(new IndexBuilder(device, shouldStop, pace), range, inputs, reindexed);
        if (!segmentsWithFiles(range).isEmpty()) {
            writeRun(
                    new IndexBuilder(new IndexComparingDevice(device), shouldStop),
                    range,
                    inputs,
                    reindexed);
        }
        return openNew(range, SegmentPart.WHOLE);
    }

    private void writeRun(
            IndexBuilder writing,
            SegmentRange range,
            List<IndexTable> inputs,
            List<IndexTable> reindexed)
            throws IOException {
        for (IndexKind kind : IndexKind.values()) {
            writing.writeRun(
                    fileOf(range, IndexFileId.NO_PART, kind),
                    filesOf(inputs, kind),
                    filesOf(reindexed, kind));
        }
    }

    private static List<IndexFile> filesOf(List<IndexTable> tables, IndexKind kind) {
        return tables.stream().map(table -> table.file(kind)).toList();
    }

    private void write(
            IndexBuilder writing, SegmentRange range, List<IndexTable> inputs, long dataLengthBytes)
            throws IOException {
        for (IndexKind kind : IndexKind.values()) {
            writing.write(
                    fileOf(range, IndexFileId.NO_PART, kind),
                    filesOf(inputs, kind),
                    dataLengthBytes);
        }
    }

    /** Returns true if an optional merge of these tables leaves plenty of free disk space. */
    boolean hasAmpleSpaceFor(List<IndexTable> inputs) throws IOException {
        return inputs.stream().mapToLong(IndexTable::lengthBytes).sum()
                < device.usableBytes() / IDLE_MERGE_FREE_SPACE_FACTOR;
    }

    /** Deletes the files of a run. Idempotent. */
    void deleteRun(SegmentRange range) throws IOException {
        String directory = directory(range);
        if (device.exists(directory)) {
            // Uses discard() because startup waits for this after a crash during a long merge.
            for (String name : device.list(directory))
                device.deleteInBackground(directory + "/" + name);
            device.syncDirectory(directory); // otherwise files could reappear after a crash
            device.delete(directory);
        }
        device.syncDirectory(IndexPaths.runsDirectory(bucketDirectory));
        // The disk space of a deleted file is not freed while the file is mapped.
        invalidateMappings(range, IndexFileId.NO_PART);
    }

    /** Deletes the index files of segments that a run covers. */
    void deleteSegments(SegmentRange run, IntPredicate isKept) throws IOException {
        for (int segment : segmentsWithFiles(run)) {
            if (isKept.test(segment)) continue;
            String directory = directory(rangeOf(segment));
            for (String name : device.list(directory)) {
                if (isIndexFile(name)) device.delete(directory + "/" + name);
            }
            device.syncDirectory(directory);
            invalidateMappings(rangeOf(segment), IndexFileId.NO_PART);
        }
    }

    List<Integer> segmentsWithFiles(SegmentRange range) throws IOException {
        List<Integer> segments = new ArrayList<>();
        for (int segment = range.first(); segment <= range.last(); segment++) {
            List<String> names = device.list(directory(rangeOf(segment)));
            if (names.stream().anyMatch(IndexTableStore::isIndexFile)) segments.add(segment);
        }
        return segments;
    }

    private static boolean isIndexFile(String name) {
        return name.endsWith("idx") || name.endsWith("idx" + IndexPaths.TEMPORARY_SUFFIX);
    }

    void deleteParts(int segment) throws IOException {
        String directory = directory(rangeOf(segment));
        for (String name : device.list(directory)) {
            if (name.startsWith(IndexPaths.PART_PREFIX))
                mappings.invalidate(directory + "/" + name);
        }
        bookmarks(segment).deleteParts();
    }

    /** Deletes the temporary files that an interrupted write of a segment's index left behind. */
    void deleteTemporaries(int segment) throws IOException {
        for (IndexKind kind : IndexKind.values()) {
            device.delete(new IndexFileId(bucketDirectory, kind, segment, segment).temporaryPath());
        }
    }

    List<SegmentRange> listRuns() throws IOException {
        return IndexPaths.listRuns(device, bucketDirectory);
    }

    long rebuildCount() {
        return rebuildCount.get();
    }

    private String directory(SegmentRange range) {
        return IndexPaths.directory(bucketDirectory, range.first(), range.last());
    }

    private RecoveryBookmarkFiles bookmarks(int segment) {
        return new RecoveryBookmarkFiles(device, bucketDirectory, segment);
    }

    private IndexFileId fileOf(SegmentRange range, int part, IndexKind kind) {
        return new IndexFileId(bucketDirectory, kind, range.first(), range.last(), part);
    }

    private static SegmentRange rangeOf(int segment) {
        return new SegmentRange(segment, segment);
    }
}
