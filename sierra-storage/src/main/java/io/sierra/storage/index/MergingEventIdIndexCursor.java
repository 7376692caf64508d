package io.sierra.storage.index;

import java.io.IOException;
import java.util.List;

/** Merges several sorted event cursors into one. */
final class MergingEventIdIndexCursor extends EventIdIndexCursor {
    private final CursorHeap<EventIdIndexCursor> heap;

    MergingEventIdIndexCursor(List<EventIdIndexCursor> cursors) {
        this.heap = new CursorHeap<>(cursors);
    }

    @Override
    protected boolean next() throws IOException {
        if (!heap.next()) return false;
        EventIdIndexCursor least = heap.current();
        setEntry(least.hash(), least.location());
        return true;
    }
}
