package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.Scratch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The index that the frames of one segment give, for commands that read a store without opening it.
 * What is too much for the heap goes to a scratch directory, part by part.
 */
public final class ScannedIndex implements AutoCloseable {
    private static final long MAX_HEAP_BYTES = 128L << 20;
    private static final int HEAP_PART = 4;

    private final IndexCheck check;
    private final int segment;
    private final Scratch scratch;
    private final long heapBytes;

    /** Keeps the files of the parts mapped. */
    private final IndexFileMapper mapped;

    private final List<Map<IndexKind, IndexFile>> parts = new ArrayList<>();
    private OpenIndex rest;

    /**
     * Begins without events.
     *
     * @param check of the segment's bucket
     * @param heapBytes that it may take
     */
    public ScannedIndex(IndexCheck check, int segment, Scratch scratch, long heapBytes) {
        this.check = check;
        this.segment = segment;
        this.scratch = scratch;
        this.heapBytes = heapBytes;
        this.mapped = new IndexFileMapper(check);
        this.rest = new OpenIndex(segment);
    }

    /** Share of this process's heap for one of them. */
    public static long usualHeapBytes() {
        return Math.min(MAX_HEAP_BYTES, Runtime.getRuntime().maxMemory() / HEAP_PART);
    }

    public int segmentNumber() {
        return segment;
    }

    /**
     * The index in memory, which is a new one if the last has grown too large.
     *
     * @throws UncheckedIOException if the scratch directory does not take the last one
     */
    public OpenIndex withRoom() {
        try {
            if (rest.memoryBytes() > heapBytes) writePart();
            return rest;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void writePart() throws IOException {
        Device device = scratch.device();
        SegmentRange range = new SegmentRange(segment, segment);
        device.createDirectories(check.directoryOf(range));
        for (IndexKind kind : IndexKind.values()) {
            new IndexBuilder(device, () -> false)
                    .write(check.idOf(kind, range, parts.size()), rest, 0);
        }
        parts.add(mapped.map(device, range, parts.size()));
        rest = new OpenIndex(segment);
        for (IndexFile file : parts.getLast().values()) unlink(device, file);
    }

    /** Deletes the name of a mapped file, so that its room is free when the process is killed. */
    private static void unlink(Device device, IndexFile file) {
        try {
            device.delete(file.header().id().path());
        } catch (IOException _) {
            // Windows refuses; it goes with the scratch directory then
        }
    }

    EventCursor events() {
        List<EventCursor> cursors = new ArrayList<>(List.of(rest.events().cursor(segment)));
        filesOf(IndexKind.EVENT).forEach(file -> cursors.add(new EventIndexFile(file).cursor()));
        return new MergingEventCursor(cursors);
    }

    SeriesCursor series(IndexKind kind) throws IOException {
        if (parts.isEmpty()) return rest.series(kind).cursor(segment);
        List<SeriesCursor> cursors = new ArrayList<>(List.of(rest.series(kind).cursor(segment)));
        filesOf(kind).forEach(file -> cursors.add(new SeriesIndexFile(file).cursor()));
        return new CoalescingSeriesCursor(new MergingSeriesCursor(cursors));
    }

    /** The {@link FrameLocation} of a version of a stream, or {@link FrameLocation#NONE}. */
    long locate(long keyHigh, long keyLow, long version) throws IOException {
        long[] location = {FrameLocation.NONE};
        rest.streams().locate(keyHigh, keyLow, version, version + 1, segment, location);
        for (IndexFile file : filesOf(IndexKind.STREAM)) {
            new SeriesIndexFile(file).locate(keyHigh, keyLow, version, version + 1, location);
        }
        return location[0];
    }

    /** Writes one file of the segment's index. */
    void write(IndexBuilder writing, IndexFileId id, long dataLengthBytes) throws IOException {
        if (parts.isEmpty()) {
            writing.write(id, rest, dataLengthBytes);
        } else {
            if (rest.partitions().count() > 0 || rest.streams().count() > 0) writePart();
            writing.write(id, filesOf(id.kind()), dataLengthBytes);
        }
    }

    private List<IndexFile> filesOf(IndexKind kind) {
        return parts.stream().map(part -> part.get(kind)).toList();
    }

    @Override
    public void close() {
        mapped.close();
    }
}
