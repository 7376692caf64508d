/**
 * The stream catalogue, which lists a bucket's streams by name and holds event counts and time
 * ranges. Start with {@link Catalogue}. It is built from the frames in the background; appends and
 * reads by position never wait for it.
 *
 * <p>A catalogue consists of a few {@link CatalogueFile}s of sorted {@link CatalogueRow}s, each
 * covering consecutive segments or a part of one segment. {@link CatalogueMaintainer} builds and
 * merges the files. See docs/reference/index-format.md#catalog for the format.
 */
@NullMarked
package io.sierra.storage.catalogue;

import org.jspecify.annotations.NullMarked;
