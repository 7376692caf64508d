package io.sierra.storage.catalogue;

import io.sierra.storage.index.CursorHeap;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Merges sorted row cursors into one, combining the rows that have the same key. */
final class MergingRowCursor implements RowCursor {
    private final CursorHeap<PeekingCursor> heap;
    private boolean hasMore;

    /** A cursor with its current row. */
    private static final class PeekingCursor {
        private final RowCursor cursor;
        private @Nullable CatalogueRow row;

        PeekingCursor(RowCursor cursor) {
            this.cursor = cursor;
        }

        boolean next() throws IOException {
            row = cursor.next();
            return row != null;
        }

        CatalogueRow row() {
            return Objects.requireNonNull(row);
        }
    }

    /** Creates a merge of cursors, which must be ordered from oldest to newest events. */
    MergingRowCursor(List<RowCursor> cursors) throws IOException {
        heap =
                new CursorHeap<>(
                        cursors.stream().map(PeekingCursor::new).toList(),
                        PeekingCursor::next,
                        head -> head.row().kind().rank(),
                        (a, b) -> a.row().compareTo(b.row()));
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
