/**
 * Writes, recovers and maintains the log of one <i>bucket</i>: a group of partitions that share
 * segment files and a writer thread. Start with {@link BucketStore}.
 *
 * <ul>
 *   <li><b>Appends</b>: they enter through {@code AppendPipeline}, {@code AppendStager} validates
 *       and encodes them, and {@code BucketWriter} writes them.
 *   <li><b>Startup</b>: {@link BucketRecovery} replays the last segment, and returns a {@link
 *       Bucket}.
 *   <li><b>Replication</b>: {@link ReplicatedLogs} stores and reads log entries for the cluster.
 *   <li><b>Old segments</b>: {@code SegmentCompactor} removes deleted events, {@link
 *       SegmentCompressor} compresses, and {@link BucketArchiver} moves files to cold storage.
 * </ul>
 */
@NullMarked
package io.sierra.storage.bucket;

import io.sierra.storage.archive.BucketArchiver;
import io.sierra.storage.compaction.SegmentCompressor;
import org.jspecify.annotations.NullMarked;
