package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.ScratchDirectory;
import io.sierra.storage.resources.HeapBudgetPlan.Share;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The index of one segment, built by scanning its frames, for tools that read a store without
 * opening it. Whatever exceeds the heap limit is spilled to a scratch directory.
 */
public final class TemporarySegmentIndex implements AutoCloseable {
    private final IndexCheck check;
    private final int segment;
    private final ScratchDirectory scratch;
    private final long heapBytes;

    /** Holds the mappings of the spilled index files. */
    private final IndexFileMapper mapped;

    private final List<Map<IndexKind, IndexFile>> parts = new ArrayList<>();
    private OpenIndex inMemory;

    /** Creates an empty index that spills to {@code scratch} above {@code heapBytes} of heap. */
    public TemporarySegmentIndex(
            IndexCheck check, int segment, ScratchDirectory scratch, long heapBytes) {
        this.check = check;
        this.segment = segment;
        this.scratch = scratch;
        this.heapBytes = heapBytes;
        this.mapped = new IndexFileMapper(check);
        this.inMemory = new OpenIndex(segment);
    }

    public static long defaultHeapBytes() {
        return Share.INDEX_PER_SCAN.limitBytes();
    }

    public int segmentNumber() {
        return segment;
    }

    /**
     * Returns the in-memory index to add to, first spilling it to disk if it is too large.
     *
     * @throws UncheckedIOException if writing to the scratch directory fails
     */
    public OpenIndex writableIndex() {
        try {
            if (inMemory.memoryBytes() > heapBytes) spill();
            return inMemory;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void spill() throws IOException {
        Device device = scratch.device();
        SegmentRange range = new SegmentRange(segment, segment);
        device.createDirectories(check.directoryOf(range));
        for (IndexKind kind : IndexKind.values()) {
            new IndexBuilder(device, () -> false)
                    .write(check.idOf(kind, range, parts.size()), inMemory, 0);
        }
        parts.add(mapped.map(device, range, parts.size()));
        inMemory = new OpenIndex(segment);
        for (IndexFile file : parts.getLast().values()) unlink(device, file);
    }

    /** Unlinks a mapped file, so that its disk space is freed even if the process is killed. */
    private static void unlink(Device device, IndexFile file) {
        try {
            device.delete(file.header().id().path());
        } catch (IOException _) {
            // Windows cannot delete a mapped file; it is deleted with the scratch directory.
        }
    }

    EventIdIndexCursor events() {
        List<EventIdIndexCursor> cursors =
                new ArrayList<>(List.of(inMemory.events().cursor(segment)));
        filesOf(IndexKind.EVENT).forEach(file -> cursors.add(new EventIdIndexFile(file).cursor()));
        return new MergingEventIdIndexCursor(cursors);
    }

    PositionIndexCursor series(IndexKind kind) throws IOException {
        if (parts.isEmpty()) return inMemory.series(kind).cursor(segment);
        List<PositionIndexCursor> cursors =
                new ArrayList<>(List.of(inMemory.series(kind).cursor(segment)));
        filesOf(kind).forEach(file -> cursors.add(new PositionIndexFile(file).cursor()));
        return new CoalescingPositionIndexCursor(new MergingPositionIndexCursor(cursors));
    }

    /** Returns the {@link FrameLocation} of a stream version, or {@link FrameLocation#NONE}. */
    long locate(long keyHigh, long keyLow, long version) throws IOException {
        long[] location = {FrameLocation.NONE};
        inMemory.streams().locate(keyHigh, keyLow, version, version + 1, segment, location);
        for (IndexFile file : filesOf(IndexKind.STREAM)) {
            new PositionIndexFile(file).locate(keyHigh, keyLow, version, version + 1, location);
        }
        return location[0];
    }

    void write(IndexBuilder writing, IndexFileId id, long dataLengthBytes) throws IOException {
        if (parts.isEmpty()) {
            writing.write(id, inMemory, dataLengthBytes);
        } else {
            if (inMemory.partitions().count() > 0 || inMemory.streams().count() > 0) spill();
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
