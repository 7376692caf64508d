package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.MappingCache;
import io.sierra.storage.segment.Bookmark;
import io.sierra.storage.segment.Checkpoint;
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
 * Writes, opens and deletes the index files of one bucket. Two threads never write the same files:
 * new tables belong to the sealing thread, merged ones to whom {@link MergeLanes} has given their
 * segments, and {@link IndexReplacer} has a lock.
 *
 * <pre>
 * table      order on disk
 * part       old bookmarks from its number on go; its files; its bookmark
 * segment    its files; those of its parts go; then it is used
 * run        its files, read back; then it is used; the tables in it go
 * renewed    each of its files takes the name of the stale one, which may be used as well
 * </pre>
 */
final class IndexTableStore {
    /** Multiple of its inputs for which the disk must have room before a merge that can wait. */
    private static final int ROOM_FOR_MERGES_THAT_CAN_WAIT = 8;

    /** Events that a rebuild keeps on the heap; a segment with more is indexed in parts. */
    private static final int MAX_REBUILT_AT_ONCE = 100_000;

    private final Device device;
    private final MappingCache mappings;
    private final String bucketDirectory;
    private final SegmentEvents frames;
    private final BooleanSupplier cancelled;
    private final AtomicLong rebuilds = new AtomicLong();

    /**
     * Creates a store for the index files of a bucket.
     *
     * @param cancelled whether no more is to be written
     */
    IndexTableStore(
            Device device,
            MappingCache mappings,
            String bucketDirectory,
            SegmentEvents frames,
            BooleanSupplier cancelled) {
        this.device = device;
        this.mappings = mappings;
        this.bucketDirectory = bucketDirectory;
        this.frames = frames;
        this.cancelled = cancelled;
    }

    /** Opens the existing files. */
    IndexTable open(SegmentRange range) throws IOException {
        return IndexTable.open(mappings, bucketDirectory, range);
    }

    /** Opens files that were just written, perhaps in the place of mapped ones. */
    private IndexTable openNew(SegmentRange range, Part part) throws IOException {
        device.syncDirectory(directory(range));
        forgetMappings(range, part.fileNumber());
        return IndexTable.open(mappings, bucketDirectory, range, part);
    }

    private void forgetMappings(SegmentRange range, int part) {
        for (IndexKind kind : IndexKind.values()) {
            mappings.invalidate(fileOf(range, part, kind).path());
        }
    }

    /**
     * Opens the tables of a segment's first parts, as far as they are whole and the segment can be
     * read on after them.
     */
    List<IndexTable> openParts(int segment) throws IOException {
        List<IndexTable> tables = new ArrayList<>();
        try {
            for (Part part : bookmarks(segment).parts()) {
                IndexTable table = openPart(segment, part);
                if (table == null) break;
                tables.add(table);
            }
            while (!tables.isEmpty() && !canGoOnAfter(tables.getLast())) {
                tables.removeLast().discard();
            }
            return tables;
        } catch (IOException | RuntimeException | Error e) {
            tables.forEach(IndexTable::discard);
            throw e;
        }
    }

    private @Nullable IndexTable openPart(int segment, Part part) {
        try {
            return IndexTable.open(mappings, bucketDirectory, rangeOf(segment), part);
        } catch (IOException _) {
            return null; // the frames tell the same
        }
    }

    private boolean canGoOnAfter(IndexTable table) throws IOException {
        int segment = table.segments().first();
        Bookmark end = table.part().to();
        return end == null
                ? frames.dataLengthBytes(segment) == table.dataLengthBytes()
                : frames.canGoOnAt(segment, end);
    }

    /** Opens the index of a segment if it was made from the current data. */
    IndexTable openSegment(int segment) throws IOException {
        long expected = frames.dataLengthBytes(segment);
        IndexTable table = open(rangeOf(segment));
        if (expected == SegmentEvents.UNKNOWN_LENGTH || expected == table.dataLengthBytes()) {
            return table;
        }
        IndexFile file = table.events().file();
        table.discard();
        throw file.corrupt(
                "built from " + table.dataLengthBytes() + " bytes of data, expected " + expected);
    }

    /** Shows the events of a part of a segment, unless it is cancelled, and returns its end. */
    long replay(int segment, Part part, EventSink sink, LongConsumer readBytes) throws IOException {
        return CancellableReplay.run(frames, segment, part, sink, readBytes, cancelled);
    }

    /** Number of events from the beginning of a part up to a later segment, as far as is known. */
    long eventsBetween(int segment, Part part, int laterSegment) {
        Bookmark from = part.from();
        long before =
                from == null ? frames.eventsBefore(segment) : Checkpoint.events(from.positions());
        return frames.eventsBefore(laterSegment) - before;
    }

    /** Whether nothing is to be written any more. */
    boolean isCancelled() {
        return cancelled.getAsBoolean();
    }

    /** Rebuilds the index of a segment, or of a part of it, from the frames. */
    IndexTable rebuild(int segment, Part part, LongConsumer readBytes) throws IOException {
        IndexTable table;
        if (part.isWhole()) {
            table = new Rebuild(segment, WritePace.PROMPT).run(readBytes);
        } else {
            OpenIndex index = new OpenIndex(segment, part);
            long end = replay(segment, part, index, readBytes);
            table = write(index, part, end, () -> WritePace.PROMPT);
        }
        rebuilds.incrementAndGet();
        return table;
    }

    /** Makes the index of a segment again that has lost expired events. Nothing was bad. */
    IndexTable renew(int segment) throws IOException {
        return new Rebuild(segment, WritePace.STEADY).run(_ -> {});
    }

    /** See {@link SegmentEvents#mayHaveExpired}. */
    boolean mayBeStale() {
        return frames.mayHaveExpired();
    }

    /** Index of a whole segment, of which only the last events are on the heap. */
    private final class Rebuild {
        private final int segment;
        private final List<IndexTable> written = new ArrayList<>();
        private final WritePace pace;
        private OpenIndex index;

        Rebuild(int segment, WritePace pace) {
            this.pace = pace;
            this.segment = segment;
            this.index = new OpenIndex(segment);
        }

        IndexTable run(LongConsumer readBytes) throws IOException {
            try {
                long end = replay(segment, Part.WHOLE, this::add, readBytes);
                IndexTable table;
                if (written.isEmpty()) {
                    table = write(index, Part.WHOLE, end, () -> pace);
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

        private void add(EventSink.Item item) {
            try {
                if (index.itemCount() >= MAX_REBUILT_AT_ONCE) writePart(item.frameFileOffset());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            index.accept(item);
        }

        private void writePart(long end) throws IOException {
            if (written.isEmpty()) deleteParts(segment);
            written.add(write(index, Part.temporary(written.size()), end, () -> pace));
            index = new OpenIndex(segment);
        }
    }

    /**
     * Writes a sealed index whose frames are durable, so that a start need not read them.
     *
     * @param pace asked for again and again
     */
    IndexTable seal(OpenIndex index, Supplier<WritePace> pace) throws IOException {
        forgetPartsFrom(index.segmentNumber(), index.part());
        IndexTable table = write(index, index.part(), index.sealedLengthBytes(), pace);
        return table.isPart() ? marked(table) : withoutParts(table);
    }

    /** Writes an index as a part that ends here; a start passes over it until {@link #mark}. */
    IndexTable writeUnmarked(OpenIndex index, Bookmark end) throws IOException {
        forgetPartsFrom(index.segmentNumber(), index.part());
        return write(index, index.part().endingAt(end), end.fileOffset(), () -> WritePace.PROMPT);
    }

    /** Deletes the bookmarks of a part and of those after it. */
    void forgetPartsFrom(int segment, Part part) throws IOException {
        bookmarks(segment).deleteFrom(part.number());
    }

    /** Writes the bookmark of a part. */
    void mark(IndexTable table) throws IOException {
        bookmarks(table.segments().first()).write(table.part(), table.dataLengthBytes());
    }

    /** Returns a new table with its bookmark, or discards it. */
    IndexTable marked(IndexTable table) throws IOException {
        try {
            mark(table);
            return table;
        } catch (IOException | RuntimeException | Error e) {
            table.discard();
            throw e;
        }
    }

    /** Returns a segment's new table when the files of its parts are gone, or discards it. */
    IndexTable withoutParts(IndexTable table) throws IOException {
        try {
            deleteParts(table.segments().first());
            return table;
        } catch (IOException | RuntimeException | Error e) {
            table.discard();
            throw e;
        }
    }

    private IndexTable write(OpenIndex index, Part part, long end, Supplier<WritePace> pace)
            throws IOException {
        IndexBuilder writing = new IndexBuilder(device, cancelled, pace);
        frames.noteDamage();
        SegmentRange range = rangeOf(index.segmentNumber());
        device.createDirectories(directory(range));
        for (IndexKind kind : IndexKind.values()) {
            writing.write(fileOf(range, part.fileNumber(), kind), index, end);
        }
        return openNew(range, part);
    }

    /**
     * Writes the table of a segment.
     *
     * @param parts all of them, oldest first
     */
    IndexTable join(List<IndexTable> parts, Supplier<WritePace> pace) throws IOException {
        IndexTable last = parts.getLast();
        frames.noteDamage();
        write(
                new IndexBuilder(device, cancelled, pace),
                last.segments(),
                parts,
                last.dataLengthBytes());
        return openNew(last.segments(), Part.WHOLE);
    }

    /**
     * Merges tables that cover a range into a run. If it is to take the place of segments' files,
     * it is read back and compared with its inputs.
     *
     * @param renewed tables of segments of which the inputs may be stale
     * @param brokenOff asked now and then; the merge fails once it is true
     * @param pace asked for again and again
     */
    IndexTable writeRun(
            SegmentRange range,
            List<IndexTable> inputs,
            List<IndexTable> renewed,
            BooleanSupplier brokenOff,
            Supplier<WritePace> pace)
            throws IOException {
        BooleanSupplier isEnded = () -> cancelled.getAsBoolean() || brokenOff.getAsBoolean();
        device.createDirectories(directory(range));
        writeRun(new IndexBuilder(device, isEnded, pace), range, inputs, renewed);
        if (!segmentsWithFiles(range).isEmpty()) {
            writeRun(
                    new IndexBuilder(new ComparingDevice(device, _ -> {}), isEnded),
                    range,
                    inputs,
                    renewed);
        }
        return openNew(range, Part.WHOLE);
    }

    private void writeRun(
            IndexBuilder writing,
            SegmentRange range,
            List<IndexTable> inputs,
            List<IndexTable> renewed)
            throws IOException {
        for (IndexKind kind : IndexKind.values()) {
            writing.writeRun(
                    fileOf(range, IndexFileId.NO_PART, kind),
                    filesOf(inputs, kind),
                    filesOf(renewed, kind));
        }
    }

    private static List<IndexFile> filesOf(List<IndexTable> tables, IndexKind kind) {
        return tables.stream().map(table -> table.file(kind)).toList();
    }

    private void write(
            IndexBuilder writing,
            SegmentRange range,
            List<IndexTable> inputs,
            long dataLengthBytes)
            throws IOException {
        for (IndexKind kind : IndexKind.values()) {
            writing.write(
                    fileOf(range, IndexFileId.NO_PART, kind),
                    filesOf(inputs, kind),
                    dataLengthBytes);
        }
    }

    /** Whether these may be merged now, if that can wait: it must not fill the disk. */
    boolean hasAmpleRoomFor(List<IndexTable> inputs) throws IOException {
        return inputs.stream().mapToLong(IndexTable::lengthBytes).sum()
                < device.usableBytes() / ROOM_FOR_MERGES_THAT_CAN_WAIT;
    }

    /** Deletes the files of a run, as far as they exist. May be repeated. */
    void deleteRun(SegmentRange range) throws IOException {
        String directory = directory(range);
        if (device.exists(directory)) {
            // A start waits for this, after a kill within a long merge.
            for (String name : device.list(directory)) device.discard(directory + "/" + name);
            device.syncDirectory(directory); // or some might be back after a crash
            device.delete(directory);
        }
        device.syncDirectory(IndexPaths.runs(bucketDirectory));
        // As long as a file is mapped, the disk does not get its room back.
        forgetMappings(range, IndexFileId.NO_PART);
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
            forgetMappings(rangeOf(segment), IndexFileId.NO_PART);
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

    /** Deletes the files of a segment's parts, as far as they exist. */
    void deleteParts(int segment) throws IOException {
        String directory = directory(rangeOf(segment));
        for (String name : device.list(directory)) {
            if (name.startsWith(IndexPaths.PART_PREFIX))
                mappings.invalidate(directory + "/" + name);
        }
        bookmarks(segment).deleteParts();
    }

    /** Deletes files of a segment's index that were never finished. */
    void deleteTemporaries(int segment) throws IOException {
        for (IndexKind kind : IndexKind.values()) {
            device.delete(new IndexFileId(bucketDirectory, kind, segment, segment).temporaryPath());
        }
    }

    /** Runs that have a directory, whole or not; the longest first. */
    List<SegmentRange> listRuns() throws IOException {
        return IndexPaths.listRuns(device, bucketDirectory);
    }

    /** Number of rebuilt indexes of segments. */
    long rebuilds() {
        return rebuilds.get();
    }

    private String directory(SegmentRange range) {
        return IndexPaths.directory(bucketDirectory, range.first(), range.last());
    }

    private Bookmarks bookmarks(int segment) {
        return new Bookmarks(device, bucketDirectory, segment);
    }

    private IndexFileId fileOf(SegmentRange range, int part, IndexKind kind) {
        return new IndexFileId(bucketDirectory, kind, range.first(), range.last(), part);
    }

    private static SegmentRange rangeOf(int segment) {
        return new SegmentRange(segment, segment);
    }
}
