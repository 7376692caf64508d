/**
 * A bucket: the partitions that share segment files and a writer. Read {@link BucketStore} first.
 *
 * <ul>
 *   <li><b>Appends</b>: {@link AppendDeduplicator} detects retries, {@link AppendValidator} checks
 *       versions against {@link StreamHeadCache}, and {@link BucketWriter} writes the frames.
 *   <li><b>Disk space</b>: {@link SegmentAllocator} and {@link SpareSegment} preallocate it.
 *   <li><b>Startup</b>: {@link BucketRecovery} replays the last segment and returns a {@link
 *       Bucket}, which opens once the indexes of the other segments exist.
 *   <li><b>Corruption</b>: {@link SealedSegmentReplayer} finds it, and {@link DamageNotes} records
 *       it.
 *   <li><b>Deletion</b>: {@link SegmentCompactor} rewrites segments without deleted events.
 * </ul>
 */
@NullMarked
package io.sierra.storage.bucket;

import org.jspecify.annotations.NullMarked;
