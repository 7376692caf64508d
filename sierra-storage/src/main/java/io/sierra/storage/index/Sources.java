package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * Indexes of segments of one bucket, from files or in memory, whose entries are read in one common
 * order. Nothing of the files is held on the heap.
 */
public final class Sources implements AutoCloseable {
    private final IndexFileMapper mappings;
    private final ScratchIndexSet copies;
    private final List<OpenIndex> open = new ArrayList<>();
    private final List<ScannedIndex> scanned = new ArrayList<>();
    private final List<IndexFile> files = new ArrayList<>();
    private final List<CheckedRun> runs = new ArrayList<>();

    /** Begins without any index of this bucket. */
    public Sources(IndexCheck check) {
        this.mappings = new IndexFileMapper(check);
        this.copies = new ScratchIndexSet(check);
    }

    /** Adds an index that is complete. */
    public void add(OpenIndex index) {
        open.add(index);
    }

    /** Adds an index that is complete, and that its owner closes. */
    public void add(ScannedIndex index) {
        scanned.add(index);
    }

    /** Adds the files of a segment on a device; they stay open until {@link #close}. */
    public void add(Device device, int segment) throws IOException {
        files.addAll(map(device, new SegmentRange(segment, segment), IndexFileId.NO_PART).values());
    }

    /** Adds a copy of an index, which is written to a scratch device. Segments must ascend. */
    public void addCopy(Device scratch, ScannedIndex index, long dataLengthBytes)
            throws IOException {
        copies.add(scratch, index, dataLengthBytes);
    }

    /** Adds a run, of which only the segments count that it is told to {@link CheckedRun#use}. */
    void add(CheckedRun run) {
        runs.add(run);
    }

    /** Maps the files of a table until {@link #close}. */
    Map<IndexKind, IndexFile> map(Device device, SegmentRange range, int part) throws IOException {
        return mappings.map(device, range, part);
    }

    /** Versions of a stream in one segment, without a gap. */
    public interface StreamPiece {
        /** Upper half of the stream's key. */
        long keyHigh();

        /** Lower half of the stream's key. */
        long keyLow();

        long firstVersion();

        int count();

        /**
         * {@link FrameLocation} of the frame with one of them.
         *
         * @param index below {@link #count}
         */
        long location(int index) throws IOException;
    }

    @FunctionalInterface
    public interface StreamVisitor {
        /** Takes a piece, which is valid only until this method returns. */
        void stream(StreamPiece piece) throws IOException;
    }

    @FunctionalInterface
    public interface PairVisitor {
        /** Takes the {@link FrameLocation}s of events whose ids are probably equal. */
        void pair(long location, long laterLocation) throws IOException;
    }

    /**
     * Shows the piece that each segment has of each stream, by stream, then by version.
     *
     * @param bytesRead takes, now and then, the number of bytes read since its last call
     */
    public void forEachStream(StreamVisitor visitor, LongConsumer bytesRead) throws IOException {
        MergingSeriesCursor all = new MergingSeriesCursor(series(IndexKind.STREAM));
        StreamPiece piece = new PieceAt(all);
        IndexWalk walk = new IndexWalk(bytesOf(IndexKind.STREAM), bytesRead);
        while (all.next()) {
            visitor.stream(piece);
            walk.moveTo(all.keyHigh());
        }
        walk.end();
    }

    /** The entry of a cursor. */
    private record PieceAt(SeriesCursor cursor) implements StreamPiece {
        @Override
        public long keyHigh() {
            return cursor.keyHigh();
        }

        @Override
        public long keyLow() {
            return cursor.keyLow();
        }

        @Override
        public long firstVersion() {
            return cursor.firstNumber();
        }

        @Override
        public int count() {
            return cursor.count();
        }

        @Override
        public long location(int index) throws IOException {
            return FrameLocation.ofUnits(cursor.segmentNumber(), cursor.units(index));
        }
    }

    /**
     * Shows events whose ids have the same hash.
     *
     * @param bytesRead takes, now and then, the number of bytes read since its last call
     */
    public void forEachEqualId(PairVisitor visitor, LongConsumer bytesRead) throws IOException {
        MergingEventCursor all = new MergingEventCursor(events());
        long hash = 0; // of no event
        long location = FrameLocation.NONE;
        IndexWalk walk = new IndexWalk(bytesOf(IndexKind.EVENT), bytesRead);
        while (all.next()) {
            if (all.hash() == hash) {
                visitor.pair(location, all.location());
            }
            hash = all.hash();
            location = all.location();
            walk.moveTo(hash);
        }
        walk.end();
    }

    List<EventCursor> events() {
        List<EventCursor> cursors = new ArrayList<>();
        open.forEach(index -> cursors.add(index.events().cursor(index.segmentNumber())));
        scanned.forEach(index -> cursors.add(index.events()));
        filesOf(IndexKind.EVENT).forEach(file -> cursors.add(new EventIndexFile(file).cursor()));
        runs.forEach(run -> cursors.add(run.events()));
        return cursors;
    }

    List<SeriesCursor> series(IndexKind kind) throws IOException {
        List<SeriesCursor> cursors = new ArrayList<>();
        open.forEach(index -> cursors.add(index.series(kind).cursor(index.segmentNumber())));
        for (ScannedIndex index : scanned) cursors.add(index.series(kind));
        filesOf(kind).forEach(file -> cursors.add(new SeriesIndexFile(file).cursor()));
        runs.forEach(run -> cursors.add(run.series(kind)));
        return cursors;
    }

    private long bytesOf(IndexKind kind) {
        return Stream.concat(filesOf(kind).stream(), runs.stream().map(run -> run.file(kind)))
                .mapToLong(file -> file.header().payloadLength())
                .sum();
    }

    private List<IndexFile> filesOf(IndexKind kind) {
        return Stream.concat(files.stream(), copies.files())
                .filter(file -> file.header().id().kind() == kind)
                .toList();
    }

    @Override
    public void close() {
        copies.close();
        mappings.close();
    }
}
