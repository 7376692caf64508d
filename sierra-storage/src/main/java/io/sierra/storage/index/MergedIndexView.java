package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;
import java.util.stream.Stream;

/**
 * Presents the indexes of many segments of one bucket, in files or in memory, as a single sorted
 * sequence of entries, for checks across segments. File contents are not copied to the heap.
 */
public final class MergedIndexView implements AutoCloseable {
    private final IndexFileMapper mappings;
    private final TemporaryIndexSet copies;
    private final List<OpenIndex> open = new ArrayList<>();
    private final List<TemporarySegmentIndex> scanned = new ArrayList<>();
    private final List<IndexFile> files = new ArrayList<>();
    private final List<VerifiedMergedIndex> runs = new ArrayList<>();

    public MergedIndexView(IndexCheck check) {
        this.mappings = new IndexFileMapper(check);
        this.copies = new TemporaryIndexSet(check);
    }

    /** Adds an in-memory index that is no longer written to. */
    public void add(OpenIndex index) {
        open.add(index);
    }

    /** Adds an index that is no longer written to. The caller must close it. */
    public void add(TemporarySegmentIndex index) {
        scanned.add(index);
    }

    /** Adds a segment's index files, which stay open until {@link #close}. */
    public void add(Device device, int segment) throws IOException {
        files.addAll(map(device, new SegmentRange(segment, segment), IndexFileId.NO_PART).values());
    }

    /** Adds a copy of an index, written to a scratch device. Add segments in ascending order. */
    public void addCopy(Device scratch, TemporarySegmentIndex index, long dataLengthBytes)
            throws IOException {
        copies.add(scratch, index, dataLengthBytes);
    }

    /**
     * Adds a run. Only the segments selected by {@link VerifiedMergedIndex#includeSegment} are
     * scanned.
     */
    void add(VerifiedMergedIndex run) {
        runs.add(run);
    }

    /** Maps the files of a table until {@link #close}. */
    Map<IndexKind, IndexFile> map(Device device, SegmentRange range, int part) throws IOException {
        return mappings.map(device, range, part);
    }

    /** A range of consecutive versions of one stream within one segment. */
    public static final class StreamPiece {
        private final PositionIndexCursor cursor;

        private StreamPiece(PositionIndexCursor cursor) {
            this.cursor = cursor;
        }

        public long keyHigh() {
            return cursor.keyHigh();
        }

        public long keyLow() {
            return cursor.keyLow();
        }

        public long firstVersion() {
            return cursor.firstVersionOrSequence();
        }

        public int count() {
            return cursor.eventCount();
        }

        /** Returns the {@link FrameLocation} of the range's event at {@code index}. */
        public long location(int index) throws IOException {
            return FrameLocation.ofUnits(cursor.segmentNumber(), cursor.frameOffsetUnits(index));
        }
    }

    @FunctionalInterface
    public interface StreamVisitor {
        /** Receives a version range, which is valid only until this method returns. */
        void visit(StreamPiece piece) throws IOException;
    }

    @FunctionalInterface
    public interface PairVisitor {
        /** Receives the {@link FrameLocation}s of two events whose ids have the same hash. */
        void visit(long location, long laterLocation) throws IOException;
    }

    /** Visits all version ranges, by stream and version; {@code bytesRead} receives progress. */
    public void forEachStream(StreamVisitor visitor, LongConsumer bytesRead) throws IOException {
        MergingPositionIndexCursor all = new MergingPositionIndexCursor(series(IndexKind.STREAM));
        StreamPiece piece = new StreamPiece(all);
        IndexScanProgress walk = new IndexScanProgress(bytesOf(IndexKind.STREAM), bytesRead);
        while (all.next()) {
            visitor.visit(piece);
            walk.moveTo(all.keyHigh());
        }
        walk.finish();
    }

    /** Visits pairs of events whose ids have the same hash; {@code bytesRead} receives progress. */
    public void forEachIdHashCollision(PairVisitor visitor, LongConsumer bytesRead)
            throws IOException {
        MergingEventIdIndexCursor all = new MergingEventIdIndexCursor(events());
        long hash = 0; // no event hashes to 0
        long location = FrameLocation.NONE;
        IndexScanProgress walk = new IndexScanProgress(bytesOf(IndexKind.EVENT), bytesRead);
        while (all.next()) {
            if (all.hash() == hash) {
                visitor.visit(location, all.location());
            }
            hash = all.hash();
            location = all.location();
            walk.moveTo(hash);
        }
        walk.finish();
    }

    List<EventIdIndexCursor> events() {
        List<EventIdIndexCursor> cursors = new ArrayList<>();
        open.forEach(index -> cursors.add(index.events().cursor(index.segmentNumber())));
        scanned.forEach(index -> cursors.add(index.events()));
        filesOf(IndexKind.EVENT).forEach(file -> cursors.add(new EventIdIndexFile(file).cursor()));
        runs.forEach(run -> cursors.add(run.events()));
        return cursors;
    }

    List<PositionIndexCursor> series(IndexKind kind) throws IOException {
        List<PositionIndexCursor> cursors = new ArrayList<>();
        open.forEach(index -> cursors.add(index.series(kind).cursor(index.segmentNumber())));
        for (TemporarySegmentIndex index : scanned) cursors.add(index.series(kind));
        filesOf(kind).forEach(file -> cursors.add(new PositionIndexFile(file).cursor()));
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
