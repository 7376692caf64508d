package io.sierra.storage.index;

import java.io.IOException;
import java.util.Comparator;
import java.util.List;

/** Merges several sorted event cursors into one. */
final class MergingEventIdIndexCursor implements EventIdIndexCursor {
    private static final Comparator<EventIdIndexCursor> ORDER =
            (a, b) -> {
                int order = Long.compareUnsigned(a.hash(), b.hash());
                return order != 0 ? order : Long.compare(a.location(), b.location());
            };

    private final CursorHeap<EventIdIndexCursor> heap;

    MergingEventIdIndexCursor(List<EventIdIndexCursor> cursors) {
        this.heap =
                new CursorHeap<>(
                        cursors, EventIdIndexCursor::next, EventIdIndexCursor::hash, ORDER);
    }

    @Override
    public boolean next() throws IOException {
        return heap.next();
    }

    @Override
    public long hash() {
        return heap.current().hash();
    }

    @Override
    public long location() {
        return heap.current().location();
    }
}
