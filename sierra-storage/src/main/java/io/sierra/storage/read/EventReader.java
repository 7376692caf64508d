package io.sierra.storage.read;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.internal.TrimDetails;
import java.io.IOException;
import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * Reads confirmed events. May be used from any thread and may wait for the disk, so not from an
 * event loop.
 *
 * <p>A read that needs a partition whose bucket is loading fails with a {@link
 * PartitionLoadingException}.
 *
 * <p>Every read is bounded by a watermark that its caller fixed beforehand, from {@link
 * #watermark}: events at or above it are not seen, even if they have been confirmed meanwhile. A
 * pipelined append after a read never shows in that read. Trims at or above the watermark are
 * ignored too, unless compaction has already applied them, so a read sees one position of the log.
 *
 * <p>An implementation must override the {@link ScanRange} overloads of {@code scanStream} and
 * {@code scanPartition}. One that overrides only the other overloads, as in release 0.1.0, supports
 * only ascending ranges without a selection.
 */
public interface EventReader {

    /** First sequence of the partition that is not confirmed. Exclusive: 0 for an empty one. */
    long watermark(int partitionId);

    /** The watermarks of all partitions, by their id. */
    default long[] watermarks(Partitioning partitioning) {
        return IntStream.range(0, partitioning.partitionCount())
                .mapToLong(this::watermark)
                .toArray();
    }

    /**
     * Whether all confirmed events of a partition are on this node. If not, reads of it may wait
     * for another one.
     */
    default boolean isNear(int partitionId) {
        return true;
    }

    /**
     * This reader for threads that must not wait: it asks no other node. A read that would have to
     * fails with an {@link ElsewhereException}, before its visitor was called.
     */
    default EventReader nearby() {
        return this;
    }

    /**
     * This reader for callers that try again by themselves: a read asks each other node once at
     * most, and fails with a {@link PartitionUnreachableException} if none answers.
     */
    default EventReader withoutRetries() {
        return this;
    }

    /** Takes announcements of the next reads, for one thread. */
    default ReadAhead readAhead() {
        return ReadAhead.NOTHING;
    }

    /**
     * Looks an event up, first in the partition that its id names, then everywhere.
     *
     * @return whether there is one and {@code visitor} was called with it
     * @throws PartitionFailedException if there is none, but it may be lost: a partition is out of
     *     service
     * @throws PartitionLoadingException if there is none, but it may be in a bucket that is loading
     */
    boolean get(EventId id, EventVisitor visitor) throws IOException;

    /**
     * As {@link #get(EventId, EventVisitor)}.
     *
     * @param hint about this id
     */
    default boolean get(EventId id, ReadHint hint, EventVisitor visitor) throws IOException {
        return get(id, visitor);
    }

    /**
     * Visits events of a stream in ascending order of version.
     *
     * @param firstVersion inclusive
     * @param lastVersion inclusive
     * @param count most events to visit
     * @param watermark of the stream's partition
     * @return whether the stream has a further event up to {@code lastVersion}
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
        ScanRange range = new ScanRange(firstVersion, lastVersion, /* isBackwards= */ false);
        return scanStream(streamId, partitionKey, range, count, watermark, visitor)
                != ScanRange.NO_MORE;
    }

    /**
     * Version at which the present life of a stream begins: 0, or the one after the last order that
     * has trimmed all of it.
     */
    default long lifeStart(StreamId streamId, PartitionKey partitionKey) throws IOException {
        throw new IOException("this reader does not support stream generations");
    }

    /** The same as of a watermark: later deletions are ignored. */
    default long lifeStart(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        return lifeStart(streamId, partitionKey);
    }

    /**
     * Returns the latest timestamp among the trimmed events of a stream, and the number of its
     * newest tombstone, as of a watermark. These are the values that its next tombstone starts
     * from.
     */
    default TrimDetails trimHistory(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        return TrimDetails.NONE;
    }

    /** Last version that a stream was given, though its event may have expired; -1 if none was. */
    long streamVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException;

    /**
     * As {@link #streamVersion(StreamId, PartitionKey, long)}.
     *
     * @param watermark that was fixed before the hint was fetched
     * @param hint about this stream
     */
    default long streamVersion(
            StreamId streamId, PartitionKey partitionKey, long watermark, ReadHint hint)
            throws IOException {
        return streamVersion(streamId, partitionKey, watermark);
    }

    /** Version of the oldest event that a stream has, or -1 if it has none. */
    default long firstVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        long[] version = {-1};
        EventVisitor first =
                event -> {
                    version[0] = event.streamVersion();
                    return false;
                };
        var _ =
                scanStream(
                        streamId,
                        partitionKey,
                        0,
                        Long.MAX_VALUE,
                        /* count= */ 1,
                        watermark,
                        first);
        return version[0];
    }

    /**
     * Whether there is a stream of this id with an event, whatever its partition key. Without an
     * index, this reads the log until an event of the stream turns up.
     *
     * @param watermarks of all partitions, by their id
     * @throws PartitionFailedException if there is none, but it may be lost: a partition is out of
     *     service
     * @throws PartitionLoadingException if there is none, but it may be in a bucket that is loading
     */
    default boolean hasStream(StreamId streamId, long[] watermarks) throws IOException {
        boolean[] found = {false};
        EventVisitor search =
                event -> {
                    byte[] id = new byte[event.streamIdLengthBytes()];
                    event.copyStreamId(id, 0);
                    found[0] = Arrays.equals(id, streamId.utf8());
                    return !found[0];
                };
        for (int id = 0; id < watermarks.length && !found[0]; id++) {
            scanPartition(id, 0, Long.MAX_VALUE, Long.MAX_VALUE, watermarks[id], search);
        }
        return found[0];
    }

    /**
     * Tells what has expired in a range of a partition's sequences, for a copy of its events.
     *
     * @param endSequence exclusive; not beyond the watermark
     */
    default ExpiredRange expiredRange(int partitionId, long firstSequence, long endSequence)
            throws IOException {
        throw new IOException("this reader cannot report expired events");
    }

    /**
     * Lists streams in the order of the bytes of their names.
     *
     * @param count after which the page ends with a whole name, at least 1; it may end before
     * @param watermarks of all partitions, by their id; 0 if its streams are not wanted
     * @throws ListIncompleteException if not all streams are known yet
     */
    default StreamPage listStreams(StreamRange range, int count, long[] watermarks)
            throws IOException {
        throw new IOException("this reader cannot list streams");
    }

    /**
     * Counts events. For all streams together their number is known beforehand; with a prefix the
     * streams are looked at one by one, and their events are read if they are to be grouped.
     *
     * @param prefix that the names of the streams have, in UTF-8; empty for any
     * @param watermarks of all partitions, by their id; 0 if its events are not wanted
     * @throws ListIncompleteException if not all streams are known yet
     * @throws CountRefusedException if too many would have to be read, or are all different
     */
    default EventCounts countEvents(byte[] prefix, EventGrouping by, long[] watermarks)
            throws IOException {
        return new PerStreamEventCounter(this, watermarks).count(prefix, by);
    }

    /**
     * Visits events of a partition in ascending order of sequence.
     *
     * @param firstSequence inclusive
     * @param lastSequence inclusive
     * @param count most events to visit
     * @return whether the partition has a further event up to {@code lastSequence}
     */
    default boolean scanPartition(
            int partitionId,
            long firstSequence,
            long lastSequence,
            long count,
            long watermark,
            EventVisitor visitor)
            throws IOException {
        ScanRange range = new ScanRange(firstSequence, lastSequence, /* isBackwards= */ false);
        return scanPartition(partitionId, range, count, watermark, visitor) != ScanRange.NO_MORE;
    }

    /**
     * Visits events of a stream in the order of the range.
     *
     * @param range of versions
     * @param count most events to visit
     * @param watermark of the stream's partition
     * @return version at which the range goes on, or {@link ScanRange#NO_MORE}
     */
    default long scanStream(
            StreamId streamId,
            PartitionKey partitionKey,
            ScanRange range,
            long count,
            long watermark,
            EventVisitor visitor)
            throws IOException {
        AscendingScanAdapter scan = new AscendingScanAdapter(range, EventView::streamVersion, visitor);
        return scanStream(
                        streamId, partitionKey, range.first(), range.last(), count, watermark, scan)
                ? scan.next()
                : ScanRange.NO_MORE;
    }

    /**
     * Visits events of a partition in the order of the range.
     *
     * @param range of sequences
     * @param count most events to visit
     * @return sequence at which the range goes on, or {@link ScanRange#NO_MORE}
     */
    default long scanPartition(
            int partitionId, ScanRange range, long count, long watermark, EventVisitor visitor)
            throws IOException {
        AscendingScanAdapter scan = new AscendingScanAdapter(range, EventView::partitionSequence, visitor);
        return scanPartition(partitionId, range.first(), range.last(), count, watermark, scan)
                ? scan.next()
                : ScanRange.NO_MORE;
    }
}
