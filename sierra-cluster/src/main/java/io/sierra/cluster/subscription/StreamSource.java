package io.sierra.cluster.subscription;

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
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A stream that is read from a version on. */
final class StreamSource extends Source {
    /** Value of {@link #next} until {@link #begin} has looked it up. */
    private static final long UNKNOWN = Progress.Position.UNKNOWN;

    private final StreamId streamId;
    private final PartitionKey partitionKey;
    private final StreamName name;

    /**
     * Watermark of the partition when the source was made. It fixes where LATEST begins, although
     * the version there is looked up later, by a thread that may wait for the disk.
     */
    private final long pinnedWatermark;

    @Published private volatile long next;

    /** Watermark at which {@link #next} was last known to be the end of the stream. */
    private long endWatermark = UNKNOWN;

    /** Search for the version that it begins at, if a time was given. */
    private final @Nullable TimeSearch search;

    /** Search that takes the place of the start, if the caller has one. */
    private final @Nullable StartSearch ownSearch;

    private StreamSource(
            StreamStart stream,
            int partitionId,
            long pinnedWatermark,
            @Nullable StartSearch ownSearch) {
        super(partitionId);
        this.streamId = stream.streamId();
        this.partitionKey = stream.partitionKey();
        this.name = StreamName.of(streamId.utf8());
        this.pinnedWatermark = pinnedWatermark;
        this.ownSearch = ownSearch;
        this.next =
                ownSearch != null
                        ? UNKNOWN
                        : switch (stream.start()) {
                            case Start.Latest _, Start.AtTime _ -> UNKNOWN;
                            case Start.At(long version) -> version;
                        };
        this.search =
                stream.start() instanceof Start.AtTime(long millis)
                        ? new TimeSearch(millis, EventView::streamVersion)
                        : null;
    }

    /** Creates the source of a stream; {@link Start.Latest} is its end at this moment. */
    static StreamSource of(StreamStart stream, Partitioning partitioning, EventReader reader) {
        return of(stream, /* ownSearch= */ null, partitioning, reader);
    }

    /** The same with a search in place of its start. */
    static StreamSource of(
            StreamStart stream,
            @Nullable StartSearch ownSearch,
            Partitioning partitioning,
            EventReader reader) {
        int partitionId = partitioning.partitionOf(stream.partitionKey());
        return new StreamSource(stream, partitionId, reader.watermark(partitionId), ownSearch);
    }

    @Override
    boolean begin(EventReader reader) throws IOException {
        if (next == UNKNOWN && ownSearch != null) {
            long found = ownSearch.goOn(reader, streamId, partitionKey, pinnedWatermark);
            if (found == StartSearch.UNFINISHED) {
                return false;
            }
            next = found;
        }
        if (next == UNKNOWN && search != null) {
            if (!search.goOn(
                    (range, visitor) ->
                            reader.scanStream(
                                    streamId, partitionKey, range, 1, pinnedWatermark, visitor))) {
                return false;
            }
            next = search.found(); // which may be none
        }
        if (next == UNKNOWN) {
            next = reader.streamVersion(streamId, partitionKey, pinnedWatermark) + 1;
            endWatermark = pinnedWatermark;
        }
        return true;
    }

    @Override
    boolean read(EventReader reader, EventVisitor visitor) throws IOException {
        long watermark = reader.watermark(partitionId());
        return reader.scanStream(
                streamId, partitionKey, next, Long.MAX_VALUE, Long.MAX_VALUE, watermark, visitor);
    }

    @Override
    boolean isBeforeStart(EventView event) {
        return ownSearch != null && ownSearch.isBeforeStart(event);
    }

    @Override
    boolean readToEnd(EventReader reader, EventVisitor visitor) throws IOException {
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

    /** Compares the key, too: a name belongs to the key of its first event. */
    @Override
    boolean isNext(EventView event) {
        return event.streamVersion() == next
                && event.partitionKeyMostSignificantBits() == partitionKey.mostSignificantBits()
                && event.partitionKeyLeastSignificantBits() == partitionKey.leastSignificantBits();
    }

    @Override
    long scan(EventReader reader, ScanRange range, long watermark, EventVisitor visitor)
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
    void watch(Tails tails, Watcher watcher) {
        tails.add(partitionId(), name, watcher);
    }

    @Override
    void unwatch(Tails tails, Watcher watcher) {
        tails.remove(partitionId(), name, watcher);
    }

    @Override
    long position() {
        return next;
    }

    @Override
    Progress.Position progress(EventReader reader) throws IOException {
        long position = next; // before the end, which may move on meanwhile
        long end = end(reader, reader.watermark(partitionId()));
        return new Progress.Position(partitionId(), streamId, position, end);
    }

    StreamId streamId() {
        return streamId;
    }
}
