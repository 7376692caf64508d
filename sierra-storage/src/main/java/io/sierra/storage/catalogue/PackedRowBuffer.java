package io.sierra.storage.catalogue;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** An in-memory buffer of sorted rows, in the block format of a catalogue file. */
final class PackedRowBuffer {
    private final List<ByteBuffer> blocks = new ArrayList<>();

    /** Appends a row, which must sort after all rows added before. */
    void add(CatalogueRow row) {
        if (blocks.isEmpty() || !CatalogueRowBlock.put(blocks.getLast(), row)) {
            blocks.add(CatalogueRowBlock.newBuffer());
            row.putInto(blocks.getLast());
        }
    }

    RowCursor cursor() {
        return new RowCursor() {
            private int nextBlock;
            private @Nullable ByteBuffer block;

            @Override
            public @Nullable CatalogueRow next() {
                while (block == null || !block.hasRemaining()) {
                    if (nextBlock == blocks.size()) return null;
                    block = CatalogueRowBlock.rowsOf(blocks.get(nextBlock++));
                }
                return CatalogueRowBlock.next(block);
            }
        };
    }
}
