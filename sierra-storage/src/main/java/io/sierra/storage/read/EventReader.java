package io.sierra.storage.read;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.segment.LostEventRange;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Reads committed events. Thread-safe, but may block on disk, so do not call it on an event loop. A
 * read from a bucket that is loading throws {@link PartitionLoadingException}.
 *
 * <p>Every read is bounded by a watermark that the caller obtained earlier from {@link #watermark}.
 * Events at or above it stay invisible, so a read never sees an append that was pipelined after it.
 * Trims at or above the watermark are ignored too, unless compaction has already applied them, so a
 * read sees one position of the log.
 *
 * <p>A default method is correct for every reader, though perhaps slow. A method that a wrapper has
 * to forward in order to be correct is abstract.
 */
public interface EventReader {

    /** Returns the partition's first uncommitted sequence, which is 0 for an empty partition. */
    long watermark(int partitionId);

    /** Returns the watermarks of all partitions, indexed by partition id. */
    default long[] watermarks(Partitioning partitioning) {
        long[] watermarks = new long[partitioning.partitionCount()];
        for (int id = 0; id < watermarks.length; id++) {
            watermarks[id] = watermark(id);
        }
        return watermarks;
    }

    /**
     * Returns a reader that answers reads of one stream from memory, or null if the stream is not
     * cached. Never blocks, and neither does the result, which throws {@link WouldBlockException}
     * for a read that it cannot answer. After repeated misses, an ordinary read caches the stream.
     *
     * @param watermark the read's watermark, which must have been obtained before this call
     */
    default @Nullable EventReader cachedReader(
            StreamId streamId, PartitionKey partitionKey, long watermark) {
        return null;
    }

    /** Like {@link #cachedReader(StreamId, PartitionKey, long)}, for the lookup of one event. */
    default @Nullable EventReader cachedReader(EventId id) {
        return null;
    }

    /** Returns a prefetcher for upcoming reads, for use by one thread. */
    default BatchReadPrefetcher newPrefetcher() {
        return BatchReadPrefetcher.NOTHING;
    }

    /**
     * Looks up an event by id, first in the partition encoded in the id, then in all others.
     *
     * @return true if the event was found and passed to {@code visitor}
     * @throws PartitionFailedException if its partition is offline, or if it was not found and any
     *     partition is offline
     * @throws PartitionLoadingException if it was not found and a bucket is loading
     */
    boolean get(EventId id, EventVisitor visitor) throws IOException;

    /** Like {@link #get(EventId, EventVisitor)}, using a prefetch hint for this id. */
    default boolean get(EventId id, PrefetchedLookup hint, EventVisitor visitor)
            throws IOException {
        return get(id, visitor);
    }

    /**
     * Visits up to {@code count} events of a stream in an inclusive, ascending version range.
     *
     * @param watermark watermark of the stream's partition
     * @return true if the range contains more events
     */
    default boolean scanStream(
            StreamId streamId,
            PartitionKey partitionKey,
            long firstVersion,
            long lastVersion,
            long count,
            long watermark,
            EventVisitor visitor)
            throws IOException {
        ScanRange range = ScanRange.ascending(firstVersion, lastVersion);
        return scanStream(streamId, partitionKey, range, count, watermark, visitor)
                != ScanRange.NO_MORE;
    }

    /**
     * Returns the first version of the stream generation that is current at a watermark: 0 if the
     * stream was never deleted.
     */
    long generationStartVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException;

    /**
     * Returns the latest timestamp among a stream's trimmed events, and the number of its newest
     * tombstone, as of a watermark. The stream's next tombstone builds on these values.
     */
    TrimTombstoneMetadata latestTrimMetadata(
            StreamId streamId, PartitionKey partitionKey, long watermark) throws IOException;

    /** Returns the last version assigned in a stream, even if it has expired; -1 if none. */
    long streamVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException;

    /**
     * Returns the last version assigned in a stream, using a prefetch hint for the stream. The
     * watermark must have been obtained before the hint.
     */
    default long streamVersion(
            StreamId streamId, PartitionKey partitionKey, long watermark, PrefetchedLookup hint)
            throws IOException {
        return streamVersion(streamId, partitionKey, watermark);
    }

    /** Returns the version of a stream's oldest remaining event, or -1 if it has none. */
    default long firstVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        ScanRange all = ScanRange.ascending(0, Long.MAX_VALUE);
        return FirstEventReader.readFromStream(
                        this, streamId, partitionKey, all, watermark, EventView::streamVersion)
                .orElse(-1L);
    }

    /**
     * Returns true if a stream with this id has an event under any partition key.
     *
     * @param watermarks indexed by partition id
     * @throws PartitionFailedException if none was found and a partition is offline
     * @throws PartitionLoadingException if none was found and a bucket is loading
     */
    boolean hasStream(StreamId streamId, long[] watermarks) throws IOException;

    /**
     * Describes the expired and lost events in a range of sequences, for copying a partition. A
     * jump counts as a loss, which {@link #lostRange} describes.
     *
     * @param endSequence exclusive; must not exceed the watermark
     */
    ExpiredRange expiredRange(int partitionId, long firstSequence, long endSequence)
            throws IOException;

    /**
     * Like {@link #expiredRange}, for a caller that needs no last versions. The search can
     * therefore skip compacted events. A jump is no loss here.
     */
    ExpiredRange findLoss(int partitionId, long firstSequence, long endSequence) throws IOException;

    /**
     * Returns a time such that the replicas that have served this partition's scans still had all
     * events of the deliverable trims after it. It rises before compaction removes anything, so
     * call this after the scan. Usually, it is {@code erase.delay_ms} ago.
     */
    long trimHorizonMillis(int partitionId) throws IOException;

    /** Returns the accepted loss or the jump that includes a committed sequence, or null. */
    @Nullable LostEventRange lostRange(int partitionId, long sequence) throws IOException;

    /** Returns the jumps that restores have left in a partition, up to its current watermark. */
    SequenceJumps sequenceJumps(int partitionId) throws IOException;

    /**
     * Like {@link #sequenceJumps}, but never blocks. Returns null while the jumps are being loaded,
     * which happens only in a restored store.
     */
    @Nullable SequenceJumps cachedJumps(int partitionId);

    /**
     * Returns a page of streams, sorted by the bytes of their names.
     *
     * @param count page size, at least 1; a page may be shorter, and never splits equal names
     * @param watermarks indexed by partition id; 0 excludes a partition
     * @throws StreamListNotReadyException if the stream catalogue is still being built
     */
    StreamListPage listStreams(StreamNameRange range, int count, long[] watermarks)
            throws IOException;

    /**
     * Counts events. Totals for all streams are precomputed; a grouped count with a prefix has to
     * read the events of the matching streams.
     *
     * @param prefix UTF-8 prefix of the stream names; empty for all streams
     * @param watermarks indexed by partition id; 0 excludes a partition
     * @throws StreamListNotReadyException if the stream catalogue is still being built
     * @throws CountTooExpensiveException if there are too many events to read, or too many groups
     */
    default EventCounts countEvents(byte[] prefix, EventGrouping by, long[] watermarks)
            throws IOException {
        return new PerStreamEventCounter(this, watermarks).count(prefix, by);
    }

    /**
     * Visits up to {@code count} events of a partition in an inclusive, ascending sequence range.
     *
     * @return true if the range contains more events
     */
    default boolean scanPartition(
            int partitionId,
            long firstSequence,
            long lastSequence,
            long count,
            long watermark,
            EventVisitor visitor)
            throws IOException {
        ScanRange range = ScanRange.ascending(firstSequence, lastSequence);
        return scanPartition(partitionId, range, count, watermark, visitor) != ScanRange.NO_MORE;
    }

    /**
     * Visits up to {@code count} events of a stream, in the direction of a version range.
     *
     * @param watermark watermark of the stream's partition
     * @return the version at which to resume, or {@link ScanRange#NO_MORE}
     */
    long scanStream(
            StreamId streamId,
            PartitionKey partitionKey,
            ScanRange range,
            long count,
            long watermark,
            EventVisitor visitor)
            throws IOException;

    /**
     * Visits up to {@code count} events of a partition, in the direction of a sequence range.
     *
     * @return the sequence at which to resume, or {@link ScanRange#NO_MORE}
     */
    long scanPartition(
            int partitionId,
            ScanRange range,
            long count,
            long watermark,
            ScanSkipPolicy skips,
            EventVisitor visitor)
            throws IOException;

    /** Scans a partition with {@link ScanSkipPolicy#NONE}. */
    default long scanPartition(
            int partitionId, ScanRange range, long count, long watermark, EventVisitor visitor)
            throws IOException {
        return scanPartition(partitionId, range, count, watermark, ScanSkipPolicy.NONE, visitor);
    }
}
