/**
 * The read path: lookups, scans, stream listings and counts of committed events. Start with the
 * interface {@link EventReader}. {@link StoreReader} routes each read to a {@link BucketReader},
 * which follows the indexes to the segment files, up to the partition's commit position, the {@link
 * Watermark}. {@link ReadCache} keeps recently read streams on the heap. Readers share no lock with
 * writers. The package also builds new tombstones, because that requires reading the events to
 * delete.
 */
@NullMarked
package io.sierra.storage.read;

import org.jspecify.annotations.NullMarked;
