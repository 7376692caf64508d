package io.sierra.storage.index;

import java.io.IOException;
import java.util.List;

/** Merges several sorted cursors over stream or partition index entries into one. */
final class MergingPositionIndexCursor extends PositionIndexCursor {
    private final CursorHeap<PositionIndexCursor> heap;

    MergingPositionIndexCursor(List<PositionIndexCursor> cursors) {
        this.heap = new CursorHeap<>(cursors);
    }

    @Override
    protected boolean next() throws IOException {
        if (!heap.next()) return false;
        copyEntry(heap.current());
        return true;
    }

    @Override
    int frameOffsetUnits(int index) throws IOException {
        return heap.current().frameOffsetUnits(index);
    }
}
