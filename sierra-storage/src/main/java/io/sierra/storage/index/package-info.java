/**
 * The primary indexes, which locate an event in the segment files by its id, stream version or
 * partition sequence. They contain only committed events, and can always be rebuilt from the log.
 * Start with {@link BucketIndex}.
 *
 * <p>The design resembles an LSM tree. New events enter the in-memory {@link OpenIndex}, which is
 * flushed to an immutable {@code IndexTable} for each {@link SegmentPart} of a segment. {@code
 * IndexMerger} joins these into one table per segment, and then into <i>runs</i>, which cover
 * several segments. {@code IndexSearcher} searches the newest index first. A <i>series</i> is a
 * stream or a partition, whose <i>numbers</i> are its versions or sequences. See
 * docs/reference/index-format.md#index-files for the layout.
 */
@NullMarked
package io.sierra.storage.index;

import org.jspecify.annotations.NullMarked;
