package io.sierra.storage.read.internal;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.internal.TrimTombstoneMetadata;
import io.sierra.storage.read.ElsewhereException;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamPage;
import io.sierra.storage.read.StreamRange;
import java.util.Arrays;

/**
 * Answers reads from one cached copy, and throws {@link ElsewhereException} for reads that the copy
 * does not cover.
 *
 * @param store provides only the watermarks, which are in memory
 */
record CachedReader(CachedEvents events, EventReader store) implements EventReader {
    @Override
    public long watermark(int partitionId) {
        return store.watermark(partitionId);
    }

    @Override
    public boolean get(EventId id, EventVisitor visitor) throws ElsewhereException {
        CachedEventView event = new CachedEventView(events);
        require(
                event.hasEvent()
                        && event.eventIdMostSignificantBits() == id.mostSignificantBits()
                        && event.eventIdLeastSignificantBits() == id.leastSignificantBits());
        var _ = visitor.onEvent(event);
        return true;
    }

    @Override
    public long streamVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws ElsewhereException {
        require(isCopyOf(streamId, partitionKey, watermark) && events.lastSequence() < watermark);
        return events.endVersion() - 1;
    }

    /** Only a stream that still has version 0 is known never to have been deleted. */
    @Override
    public long lifeStart(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws ElsewhereException {
        require(isCopyOf(streamId, partitionKey, watermark) && events.firstVersion() == 0);
        return 0;
    }

    @Override
    public long scanStream(
            StreamId streamId,
            PartitionKey partitionKey,
            ScanRange range,
            long count,
            long watermark,
            EventVisitor visitor)
            throws ElsewhereException {
        require(
                isCopyOf(streamId, partitionKey, watermark)
                        && ReadCache.isCacheable(range)
                        && range.first() >= events.coveredFrom());
        if (range.first() >= events.endVersion()) {
            return ScanRange.NO_MORE;
        }
        CachedEventView event = new CachedEventView(events);
        while (event.streamVersion() < range.first()) {
            event.advance();
        }
        long left = count;
        while (event.hasEvent()
                && event.streamVersion() <= range.last()
                && event.partitionSequence() < watermark) {
            if (left == 0) {
                return event.streamVersion();
            }
            left = visitor.onEvent(event) ? left - 1 : 0;
            event.advance();
        }
        return ScanRange.NO_MORE;
    }

    @Override
    public long scanPartition(
            int partitionId, ScanRange range, long count, long watermark, EventVisitor visitor)
            throws ElsewhereException {
        throw new ElsewhereException();
    }

    @Override
    public StreamPage listStreams(StreamRange range, int count, long[] watermarks)
            throws ElsewhereException {
        throw new ElsewhereException();
    }

    @Override
    public TrimTombstoneMetadata trimHistory(
            StreamId streamId, PartitionKey partitionKey, long watermark)
            throws ElsewhereException {
        throw new ElsewhereException();
    }

    private boolean isCopyOf(StreamId streamId, PartitionKey partitionKey, long watermark) {
        return watermark >= events.watermark()
                && partitionKey.equals(events.partitionKey())
                && Arrays.equals(streamId.utf8(), events.streamId());
    }

    private static void require(boolean isCovered) throws ElsewhereException {
        if (!isCovered) {
            throw new ElsewhereException();
        }
    }
}
