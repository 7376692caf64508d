package io.sierra.storage.read;

import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.TrimTombstoneMetadata;
import io.sierra.storage.segment.LostEventRange;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * An {@link EventReader} that answers from the cached events of one stream, without touching a
 * file. Throws {@link WouldBlockException} for any read that these events do not cover.
 *
 * @param store provides only what it has in memory: the watermarks and the cached jumps
 */
record CachedEventReader(CachedEvents events, EventReader store) implements EventReader {
    @Override
    public long watermark(int partitionId) {
        return store.watermark(partitionId);
    }

    @Override
    public boolean get(EventId id, EventVisitor visitor) throws WouldBlockException {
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
            throws WouldBlockException {
        require(isCopyOf(streamId, partitionKey, watermark) && events.lastSequence() < watermark);
        return events.endVersion() - 1;
    }

    /** Only a stream that still has version 0 is known never to have been deleted. */
    @Override
    public long generationStartVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws WouldBlockException {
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
            throws WouldBlockException {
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
            int partitionId,
            ScanRange range,
            long count,
            long watermark,
            ScanSkipPolicy skips,
            EventVisitor visitor)
            throws WouldBlockException {
        throw new WouldBlockException();
    }

    @Override
    public boolean hasStream(StreamId streamId, long[] watermarks) throws WouldBlockException {
        throw new WouldBlockException();
    }

    @Override
    public StreamListPage listStreams(StreamNameRange range, int count, long[] watermarks)
            throws WouldBlockException {
        throw new WouldBlockException();
    }

    @Override
    public TrimTombstoneMetadata latestTrimMetadata(
            StreamId streamId, PartitionKey partitionKey, long watermark)
            throws WouldBlockException {
        throw new WouldBlockException();
    }

    @Override
    public ExpiredRange expiredRange(int partitionId, long firstSequence, long endSequence)
            throws WouldBlockException {
        throw new WouldBlockException();
    }

    @Override
    public ExpiredRange findLoss(int partitionId, long firstSequence, long endSequence)
            throws WouldBlockException {
        throw new WouldBlockException();
    }

    @Override
    public @Nullable LostEventRange lostRange(int partitionId, long sequence)
            throws WouldBlockException {
        throw new WouldBlockException();
    }

    @Override
    public long trimHorizonMillis(int partitionId) throws WouldBlockException {
        throw new WouldBlockException();
    }

    @Override
    public SequenceJumps sequenceJumps(int partitionId) throws WouldBlockException {
        throw new WouldBlockException();
    }

    @Override
    public @Nullable SequenceJumps cachedJumps(int partitionId) {
        return store.cachedJumps(partitionId);
    }

    private boolean isCopyOf(StreamId streamId, PartitionKey partitionKey, long watermark) {
        return watermark >= events.watermark()
                && partitionKey.equals(events.partitionKey())
                && Arrays.equals(streamId.utf8(), events.streamId());
    }

    private static void require(boolean isCovered) throws WouldBlockException {
        if (!isCovered) {
            throw new WouldBlockException();
        }
    }
}
