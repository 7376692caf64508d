package io.sierra.storage.read;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An immutable copy of consecutive events of one stream, none of them erased or expired.
 *
 * @param streamId the stream's name in UTF-8
 * @param watermark the lowest watermark at which the copy is valid; a read at a lower watermark may
 *     have to see events that have expired since
 * @param coveredFrom the stream has no events from this version up to {@code firstVersion}
 * @param firstVersion the version of the first event, or of the next event if the copy is empty
 * @param lastSequence the sequence of the last event; for an empty copy, -1 if the stream is known
 *     to have this partition key or no events, otherwise {@link #UNKNOWN}
 * @param data the events in the layout of {@link CachedEventView}. A longer copy of the same stream
 *     may share the array, and use the part after {@code lengthBytes}
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record CachedEvents(
        byte[] streamId,
        PartitionKey partitionKey,
        int partitionId,
        long watermark,
        long coveredFrom,
        long firstVersion,
        int count,
        long lastSequence,
        byte[] data,
        int lengthBytes) {
    /** A {@link #lastSequence} that no watermark exceeds. */
    static final long UNKNOWN = Long.MAX_VALUE;

    private static final byte[] NO_DATA = {};

    /** Returns a copy without events, for a read that starts at a version. */
    static CachedEvents empty(
            StreamId id, PartitionKey key, int partitionId, long watermark, long from) {
        return new CachedEvents(
                id.utf8(), key, partitionId, watermark, from, from, 0, UNKNOWN, NO_DATA, 0);
    }

    /** Returns the version after the last event. */
    long endVersion() {
        return firstVersion + count;
    }

    /** Returns true if an event has the version and partition key that come next in this copy. */
    boolean isContinuedBy(EventView event) {
        return event.streamVersion() == endVersion()
                && event.partitionKeyMostSignificantBits() == partitionKey.mostSignificantBits()
                && event.partitionKeyLeastSignificantBits() == partitionKey.leastSignificantBits();
    }

    /**
     * Returns a copy with one more event, or null if that would exceed {@code maxBytes}. Call at
     * most once for each copy, because the result may share the array.
     */
    @Nullable CachedEvents plus(EventView event, int maxBytes) {
        long end = lengthBytes + CachedEventView.lengthOf(event);
        if (end > maxBytes) {
            return null;
        }
        byte[] target =
                end <= data.length
                        ? data
                        : Arrays.copyOf(data, (int) Math.min(end + end / 2, maxBytes));
        CachedEventView.write(event, target, lengthBytes);
        return with(firstVersion, count + 1, event.partitionSequence(), target, (int) end);
    }

    /** Returns an empty copy that is continued by the given version. */
    CachedEvents startingAt(long version, long newLastSequence) {
        return with(version, 0, newLastSequence, NO_DATA, 0);
    }

    /** Returns this copy without unused space in its array. */
    CachedEvents compact() {
        return with(
                firstVersion, count, lastSequence, Arrays.copyOf(data, lengthBytes), lengthBytes);
    }

    private CachedEvents with(long first, int events, long sequence, byte[] bytes, int length) {
        return new CachedEvents(
                streamId,
                partitionKey,
                partitionId,
                watermark,
                Math.min(coveredFrom, first),
                first,
                events,
                sequence,
                bytes,
                length);
    }
}
