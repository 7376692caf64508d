package io.sierra.storage.catalogue;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A cursor over catalogue rows with unique keys, in ascending order. */
interface RowCursor {
    /** Returns the next row, or null at the end. */
    @Nullable CatalogueRow next() throws IOException;
}
