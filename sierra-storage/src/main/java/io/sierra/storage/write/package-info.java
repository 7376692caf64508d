/**
 * Writes the segment files of a bucket. Start with {@link BucketWriter}, which buffers frames,
 * syncs them in batches, and rolls to a new segment. {@link BucketFiles} creates the files, and
 * {@link SegmentPreallocator} reserves their disk space.
 */
@NullMarked
package io.sierra.storage.write;

import org.jspecify.annotations.NullMarked;
