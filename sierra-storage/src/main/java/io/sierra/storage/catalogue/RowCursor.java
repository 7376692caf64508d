package io.sierra.storage.catalogue;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Shows rows in ascending order, no two of the same key. */
interface RowCursor {
    /** The next row; null at the end. */
    @Nullable CatalogueRow next() throws IOException;
}
