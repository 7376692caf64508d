package io.sierra.storage.catalogue;

import io.sierra.storage.index.CursorHeap;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The rows of several cursors as one: what they say of the same key is put together. */
final class MergingRowCursor implements RowCursor {
    private final CursorHeap<Head> heap;
    private boolean hasMore;

    /** A cursor and the row that it has given last. */
    private static final class Head {
        private final RowCursor cursor;
        private @Nullable CatalogueRow row;

        Head(RowCursor cursor) {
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

    /**
     * Before the first row.
     *
     * @param cursors those of earlier events first
     */
    MergingRowCursor(List<RowCursor> cursors) throws IOException {
        heap =
                new CursorHeap<>(
                        cursors.stream().map(Head::new).toList(),
                        Head::next,
                        head -> head.row().kind().rank(),
                        (a, b) -> a.row().compareTo(b.row()));
        hasMore = heap.next();
    }

    @Override
    public @Nullable CatalogueRow next() throws IOException {
        if (!hasMore) return null;
        CatalogueRow row = take();
        while (hasMore && heap.first().row().hasKeyOf(row)) row = row.with(take());
        return row;
    }

    private CatalogueRow take() throws IOException {
        CatalogueRow row = heap.first().row();
        hasMore = heap.next();
        return row;
    }
}
