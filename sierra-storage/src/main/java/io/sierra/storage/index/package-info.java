/**
 * Indexes that locate a frame by event id, stream version or partition sequence. Start with {@link
 * BucketIndex}, which serves one bucket. Indexes contain only committed events, and can always be
 * rebuilt from the frames. A <i>series</i> is a stream or a partition, whose <i>numbers</i> are its
 * versions or sequences. A <i>run</i> is the merged index of several segments.
 *
 * <pre>
 * trigger                              output                             class, thread
 * an append commits                    in-memory entries                  OpenIndex, bucket thread
 * a Part is full (40,000 events) or    three index files and a bookmark   IndexTableStore, index-seal
 *   its segment is sealed
 * all parts of a segment are flushed   the segment's index files          IndexMerger, index-merge
 * enough tables accumulate             a run, which replaces the tables   IndexMerger, index-merge or index-long
 * startup finds a bad or missing file  the file, rebuilt from the frames  IndexTableRecovery, index-rebuild
 * a read finds a corrupt file          the file, rebuilt from the frames  IndexReplacer, reading thread
 * compaction removes expired events    the segment's index files          IndexReplacer, index-rebuild
 * half of a run is stale               the run, rewritten                 IndexMerger, index-long
 * </pre>
 *
 * <ul>
 *   <li><b>In memory</b>: {@link OpenIndex} holds a {@link MemoryEventIndex} and two {@link
 *       MemorySeriesIndex}.
 *   <li><b>Files</b>: {@link IndexBuilder} writes them, and {@link EventIndexFile} and {@link
 *       SeriesIndexFile} read them. See docs/reference/index-format.md#index-files for the layout.
 *   <li><b>Lookups</b>: {@link IndexSearcher} searches an {@link IndexSnapshot}, newest index
 *       first. {@link RecentKeyFilter} and {@link CandidateTableIterator} skip the tables that
 *       cannot contain the key.
 *   <li><b>Merging</b>: {@link MergePlan} selects, {@link MergeLanes} schedules, and {@link
 *       WritePace} throttles. All buckets share the threads of {@link IndexMaintenance}.
 *   <li><b>Startup</b>: {@link IndexRecovery}.
 *   <li><b>Tools</b>: {@code verify}, {@code repair} and the scrub use {@link IndexCheck} and
 *       {@link Sources}; {@code stats} uses {@link StreamCounts}, {@code dump} {@link
 *       SegmentStreams}, and {@code reindex} {@link IndexFiles}.
 * </ul>
 */
@NullMarked
package io.sierra.storage.index;

import org.jspecify.annotations.NullMarked;
