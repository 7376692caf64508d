/**
 * Indexes that find the frame with an event id, a version of a stream or a sequence of a partition:
 * {@link BucketIndex} does so for one bucket. Only confirmed events are in an index, and all of it
 * can be rebuilt from the frames.
 *
 * <h2>Writes</h2>
 *
 * <pre>
 * when                                 what                                    by
 * an append is confirmed               entries in memory                       OpenIndex, the bucket's thread
 * a Part has 40,000 events, or its     its three files, see IndexKind, and     IndexTableStore, index-seal
 *   segment has ended                    its bookmark; RecentStreamFilter
 * a segment's parts are written        the same files of the segment           Merger, index-merge
 * several tables can be merged         a run: the same files of all of them,   Merger, index-merge or index-long
 *                                        which are deleted then
 * a file is missing or bad at a start  the same file, from the frames          IndexTableRecovery, index-rebuild
 * a look-up, a merge or the scrub      the same file, from the frames          IndexReplacer, their own thread
 *   has met a bad one
 * expired events have left a segment   its files, from the frames              IndexReplacer, index-rebuild
 * half of a run is of such segments    the run, from itself and their files    Merger, index-long
 * </pre>
 *
 * <h2>Reads</h2>
 *
 * <ul>
 *   <li>Appends and reads of clients look up through {@link BucketIndex}: first in the open
 *       indexes, then in the tables (parts, segments and runs), newest first.
 *   <li>{@code verify}, the scrub and {@code repair} read files beside a server: {@link
 *       IndexCheck}, {@link Sources}.
 *   <li>{@code stats} counts streams by {@link StreamCounts}, {@code dump} finds one by {@link
 *       SegmentStreams}.
 *   <li>{@code reindex}, and a start that has to know whether a segment was sealed, use {@link
 *       IndexFiles}.
 * </ul>
 *
 * <h2>Where to begin</h2>
 *
 * <ul>
 *   <li><b>In memory</b>: {@link OpenIndex}, which holds {@link MemoryEventIndex} and two {@link
 *       MemorySeriesIndex}. A <i>series</i> is a stream or a partition: a key with consecutive numbers.
 *   <li><b>A file</b>: docs/internals/index-format.md#index-files has its layout. {@link
 *       IndexFileHeader}, {@link BloomFilterLine}, {@link EventEntry}, {@link SeriesEntry} and {@link
 *       IndexBlock} know the offsets. {@link IndexBuilder} writes it; {@link EventIndexFile} and
 *       {@link SeriesIndexFile} read it.
 *   <li><b>A look-up</b>: {@link IndexSearcher} asks the {@link IndexTable}s of a {@link IndexSnapshot}, of
 *       which {@link RecentStreamFilter} and {@link CandidateTables} select those that may have the key.
 *   <li><b>Merging</b>: {@link MergePlan} chooses, {@link MergeLanes} says when, {@link
 *       MergingEventCursor} and {@link MergingSeriesCursor} are several indexes as one, {@link WritePace} leaves
 *       the disk to the log.
 *   <li><b>A start</b>: {@link IndexRecovery}.
 *   <li><b>Threads</b>: {@link IndexMaintenance}, shared by all buckets.
 * </ul>
 */
@NullMarked
package io.sierra.storage.index;

import org.jspecify.annotations.NullMarked;
