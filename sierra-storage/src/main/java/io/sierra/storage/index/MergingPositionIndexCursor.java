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
                return order != 0 ? order : Long.compare(a.firstNumber(), b.firstNumber());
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
        return heap.first().keyHigh();
    }

    @Override
    public long keyLow() {
        return heap.first().keyLow();
    }

    @Override
    public long firstNumber() {
        return heap.first().firstNumber();
    }

    @Override
    public boolean hasDefaultPartitionKey() {
        return heap.first().hasDefaultPartitionKey();
    }

    @Override
    public int count() {
        return heap.first().count();
    }

    @Override
    public int segmentNumber() {
        return heap.first().segmentNumber();
    }

    @Override
    public int units(int index) throws IOException {
        return heap.first().units(index);
    }
}
