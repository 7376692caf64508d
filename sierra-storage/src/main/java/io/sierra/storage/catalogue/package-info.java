/**
 * The stream catalogue: a secondary index that lists a bucket's streams by name, and holds event
 * counts and time ranges. It is built from the log in the background, so appends and reads by
 * position never wait for it. Start with {@link Catalogue}.
 *
 * <p>A catalogue consists of a few {@code CatalogueFile}s of sorted {@code CatalogueRow}s, which
 * {@code CatalogueMaintainer} builds and merges. The same pass over the log writes the files of
 * {@code io.sierra.storage.selection}. See docs/reference/index-format.md#catalog for the format.
 */
@NullMarked
package io.sierra.storage.catalogue;

import org.jspecify.annotations.NullMarked;
