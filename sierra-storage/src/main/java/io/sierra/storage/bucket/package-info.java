/**
 * Appends to and recovers the log of one <i>bucket</i>: a group of partitions that share segment
 * files and a writer thread. Start with {@link BucketStore}.
 *
 * <ul>
 *   <li><b>Appends</b>: they enter through {@code AppendPipeline}, and {@code AppendStager}
 *       validates and encodes them.
 *   <li><b>Startup</b>: {@link BucketRecovery} replays the last segment, and returns a {@link
 *       Bucket}.
 *   <li><b>Replication</b>: {@link ReplicatedLogs} stores and reads log entries for the cluster.
 * </ul>
 *
 * <p>A bucket delegates to the packages {@code write}, {@code compaction}, {@code archive} and
 * {@code catchup}, which do not depend on it.
 */
@NullMarked
package io.sierra.storage.bucket;

import org.jspecify.annotations.NullMarked;
