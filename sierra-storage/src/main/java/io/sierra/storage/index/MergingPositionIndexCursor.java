package io.sierra.storage.index;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;

/** Merges several sorted cursors over stream or partition index entries into one. */
final class MergingPositionIndexCursor implements PositionIndexCursor {
    private static final Comparator<PositionIndexCursor> ORDER =
            (a, b) -> {
                int order = Long.compareUnsigned(a.keyHigh(), b.keyHigh());
                if (order == 0) order = Long.compareUnsigned(a.keyLow(), b.keyLow());
                return order != 0
                        ? order
                        : Long.compare(a.firstVersionOrSequence(), b.firstVersionOrSequence());
            };

    private final CursorHeap<PositionIndexCursor> heap;

    MergingPositionIndexCursor(List<PositionIndexCursor> cursors) {
        this.heap =
                new CursorHeap<>(
                        cursors, PositionIndexCursor::next, PositionIndexCursor::keyHigh, ORDER);
    }

    @Override
    public boolean next() throws IOException {
        return heap.next();
    }

    @Override
    public long keyHigh() {
        return heap.current().keyHigh();
    }

    @Override
    public long keyLow() {
        return heap.current().keyLow();
    }

    @Override
    public long firstVersionOrSequence() {
        return heap.current().firstVersionOrSequence();
    }

    @Override
    public boolean hasDefaultPartitionKey() {
        return heap.current().hasDefaultPartitionKey();
    }

    @Override
    public int eventCount() {
        return heap.current().eventCount();
    }

    @Override
    public int segmentNumber() {
        return heap.current().segmentNumber();
    }

    @Override
    public int frameOffsetUnits(int index) throws IOException {
        return heap.current().frameOffsetUnits(index);
    }
}
