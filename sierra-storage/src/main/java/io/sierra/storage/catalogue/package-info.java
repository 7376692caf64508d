/**
 * Streams by name, and numbers and times of the events in a bucket: {@link
 * io.sierra.storage.catalogue.Catalogue}. It is made from the frames in the background, and nothing
 * that appends or reads events by their place waits for it.
 *
 * <p>A catalogue is a few files of sorted {@link io.sierra.storage.catalogue.CatalogueRow}s, each of one or
 * more consecutive segments, or of a part of one. {@link io.sierra.storage.catalogue.SegmentRowScanner}
 * makes the rows of a segment, {@link io.sierra.storage.catalogue.MergingRowCursor} shows several files
 * as one, {@link io.sierra.storage.catalogue.CatalogueFileWriter} writes a file and {@link
 * io.sierra.storage.catalogue.CatalogueFile} reads it. docs/internals/index-format.md#catalog has the
 * format.
 */
@NullMarked
package io.sierra.storage.catalogue;

import org.jspecify.annotations.NullMarked;
