package io.sierra.storage.catalogue;

import io.sierra.storage.index.CursorHeap;
import io.sierra.storage.index.SortedCursor;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Merges sorted row cursors into one, combining the rows that have the same key. */
final class MergingRowCursor implements RowCursor {
    private final CursorHeap<PeekingCursor> heap;
    private boolean hasMore;

    /** A cursor with its current row. */
    private static final class PeekingCursor extends SortedCursor<PeekingCursor> {
        private final RowCursor cursor;
        private @Nullable CatalogueRow row;

        PeekingCursor(RowCursor cursor) {
            this.cursor = cursor;
        }

        @Override
        protected boolean next() throws IOException {
            row = cursor.next();
            if (row == null) return false;
            keyHigh = row.keyHigh();
            keyLow = row.keyLow();
            return true;
        }

        @Override
        protected int compareRest(PeekingCursor other) {
            return row().compareTo(other.row());
        }

        CatalogueRow row() {
            return Objects.requireNonNull(row);
        }
    }

    /** Creates a merge of cursors, which must be ordered from oldest to newest events. */
    MergingRowCursor(List<RowCursor> cursors) throws IOException {
        heap = new CursorHeap<>(cursors.stream().map(PeekingCursor::new).toList());
        hasMore = heap.next();
    }

    @Override
    public @Nullable CatalogueRow next() throws IOException {
        if (!hasMore) return null;
        CatalogueRow row = take();
        while (hasMore && heap.current().row().hasKeyOf(row)) row = row.with(take());
        return row;
    }

    private CatalogueRow take() throws IOException {
        CatalogueRow row = heap.current().row();
        hasMore = heap.next();
        return row;
    }
}
