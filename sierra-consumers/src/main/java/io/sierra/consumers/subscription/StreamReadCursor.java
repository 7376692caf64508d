package io.sierra.consumers.subscription;

import io.sierra.protocol.command.Command.Start;
import io.sierra.protocol.command.Command.StreamStart;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.concurrent.Published;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipBudget;
import io.sierra.storage.selection.IndexQuery;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A stream that a subscription or poll reads, with the next version to read. */
final class StreamReadCursor extends EventReadCursor {
    /** Value of {@link #next} until {@link #begin} has resolved the start. */
    private static final long UNKNOWN = SubscriptionProgress.Position.UNKNOWN;

    private final StreamId streamId;
    private final PartitionKey partitionKey;
    private final StreamLookupKey name;

    /** The watermark at creation, which pins LATEST until its stream version is looked up. */
    private final long pinnedWatermark;

    @Published private volatile long next;

    /** Watermark at which {@link #next} was last known to be the end of the stream. */
    private long endWatermark = UNKNOWN;

    /** Search for the start version if a start time was given; otherwise null. */
    private final @Nullable EventTimestampSearch search;

    /** Caller-defined search that overrides the start position, or null. */
    private final @Nullable StartVersionFinder customSearch;

    private StreamReadCursor(
            StreamStart stream,
            int partitionId,
            long pinnedWatermark,
            @Nullable StartVersionFinder customSearch) {
        super(partitionId);
        this.streamId = stream.streamId();
        this.partitionKey = stream.partitionKey();
        this.name = StreamLookupKey.of(streamId.utf8());
        this.pinnedWatermark = pinnedWatermark;
        this.customSearch = customSearch;
        this.next =
                customSearch != null
                        ? UNKNOWN
                        : switch (stream.start()) {
                            case Start.Latest _, Start.AtTime _ -> UNKNOWN;
                            case Start.At(long version) -> version;
                        };
        this.search =
                stream.start() instanceof Start.AtTime(long millis)
                        ? new EventTimestampSearch(millis, EventView::streamVersion)
                        : null;
    }

    /** Creates a stream source; {@link Start.Latest} resolves to the stream's current end. */
    static StreamReadCursor of(
            StreamStart stream,
            @Nullable StartVersionFinder customSearch,
            Partitioning partitioning,
            EventReader reader) {
        int partitionId = partitioning.partitionOf(stream.partitionKey());
        return new StreamReadCursor(
                stream, partitionId, reader.watermark(partitionId), customSearch);
    }

    @Override
    boolean begin(EventReader reader) throws IOException {
        if (next == UNKNOWN && customSearch != null) {
            long found =
                    customSearch.continueSearch(reader, streamId, partitionKey, pinnedWatermark);
            if (found == StartVersionFinder.UNFINISHED) {
                return false;
            }
            next = found;
            endWatermark = customSearch.isAtEnd() ? pinnedWatermark : UNKNOWN;
        }
        if (next == UNKNOWN && search != null) {
            if (!search.step(
                    (range, visitor) ->
                            reader.scanStream(
                                    streamId, partitionKey, range, 1, pinnedWatermark, visitor))) {
                return false;
            }
            next = search.found(); // NO_MORE, which equals UNKNOWN, if no event matched
        }
        if (next == UNKNOWN) {
            next = reader.streamVersion(streamId, partitionKey, pinnedWatermark) + 1;
            endWatermark = pinnedWatermark;
        }
        return true;
    }

    @Override
    boolean read(EventReader reader, IndexQuery query, ScanSkipBudget skips, EventVisitor visitor)
            throws IOException {
        long watermark = reader.watermark(partitionId());
        return watermark != endWatermark
                && reader.scanStream(
                        streamId,
                        partitionKey,
                        next,
                        Long.MAX_VALUE,
                        Long.MAX_VALUE,
                        watermark,
                        visitor);
    }

    @Override
    boolean isBeforeStart(EventView event) {
        return customSearch != null && customSearch.isBeforeStart(event);
    }

    @Override
    boolean readToEnd(
            EventReader reader, IndexQuery query, ScanSkipBudget skips, EventVisitor visitor)
            throws IOException {
        long watermark = reader.watermark(partitionId());
        boolean[] hasAny = {false};
        EventVisitor noting =
                event -> {
                    hasAny[0] = true;
                    return visitor.onEvent(event);
                };
        boolean hasMore =
                reader.scanStream(
                        streamId,
                        partitionKey,
                        next,
                        Long.MAX_VALUE,
                        Long.MAX_VALUE,
                        watermark,
                        noting);
        if (!hasMore && !hasAny[0] && watermark != endWatermark) {
            next = Math.max(position(), end(reader, watermark));
            endWatermark = watermark;
        }
        return hasMore;
    }

    /** Returns true for the stream's next event; the partition key must match as well as the id. */
    @Override
    boolean isNext(EventView event) {
        return event.streamVersion() == next
                && event.partitionKeyMostSignificantBits() == partitionKey.mostSignificantBits()
                && event.partitionKeyLeastSignificantBits() == partitionKey.leastSignificantBits();
    }

    @Override
    long scan(
            EventReader reader,
            ScanRange range,
            long watermark,
            IndexQuery query,
            EventVisitor visitor)
            throws IOException {
        return reader.scanStream(streamId, partitionKey, range, Long.MAX_VALUE, watermark, visitor);
    }

    @Override
    long end(EventReader reader, long watermark) throws IOException {
        return reader.streamVersion(streamId, partitionKey, watermark) + 1;
    }

    @Override
    void advanceTo(long position) {
        next = position;
    }

    @Override
    void advancePast(EventView event) {
        next = event.streamVersion() + 1;
    }

    @Override
    void watch(WatcherRegistry tails, EventWatcher watcher) {
        tails.add(partitionId(), name, watcher);
    }

    @Override
    void unwatch(WatcherRegistry tails, EventWatcher watcher) {
        tails.remove(partitionId(), name, watcher);
    }

    @Override
    boolean mayHaveUnannounced(WatcherRegistry tails, long watermark) {
        return !tails.hasAnnounced(partitionId(), watermark);
    }

    @Override
    long position() {
        return next;
    }

    @Override
    SubscriptionProgress.Position progress(EventReader reader) throws IOException {
        long position = next; // read first, because the end may advance meanwhile
        long end = end(reader, reader.watermark(partitionId()));
        return new SubscriptionProgress.Position(partitionId(), streamId, position, end);
    }

    StreamId streamId() {
        return streamId;
    }
}
