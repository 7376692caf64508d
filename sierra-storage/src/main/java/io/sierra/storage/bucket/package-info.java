/**
 * A bucket: the partitions that share segment files and a writer. Read {@link BucketStore} first.
 *
 * <ul>
 *   <li><b>Appends</b>: {@link DeadlineWriter} fires due deadlines first. {@link AppendStager}
 *       detects retries with {@link AppendDeduplicator}, checks versions with {@link
 *       AppendValidator} and {@link StreamHeadCache}, and encodes the frames, which {@link
 *       BucketWriter} writes.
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
