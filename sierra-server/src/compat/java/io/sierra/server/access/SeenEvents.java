package io.sierra.server.access;

import io.sierra.cluster.subscription.EventFilter;
import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.internal.TrimTombstoneMetadata;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.EventReader;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ReadHint;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.StreamPage;
import io.sierra.storage.read.StreamRange;
import java.io.IOException;

/**
 * @deprecated Use {@link AuthorizedReader}.
 */
@Deprecated
public final class SeenEvents implements EventReader {
    private final AuthorizedReader reader;

    public SeenEvents(EventReader reader, User user) {
        this.reader = new AuthorizedReader(reader, user);
    }

    public static EventFilter filter(Account account) {
        return AuthorizedReader.filter(account);
    }

    @Override
    public long watermark(int partitionId) {
        return reader.watermark(partitionId);
    }

    @Override
    public boolean get(EventId id, EventVisitor visitor) throws IOException {
        return reader.get(id, visitor);
    }

    @Override
    public boolean get(EventId id, ReadHint hint, EventVisitor visitor) throws IOException {
        return reader.get(id, hint, visitor);
    }

    @Override
    public long streamVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        return reader.streamVersion(streamId, partitionKey, watermark);
    }

    @Override
    public long streamVersion(
            StreamId streamId, PartitionKey partitionKey, long watermark, ReadHint hint)
            throws IOException {
        return reader.streamVersion(streamId, partitionKey, watermark, hint);
    }

    @Override
    public long lifeStart(StreamId streamId, PartitionKey partitionKey) throws IOException {
        return reader.lifeStart(streamId, partitionKey);
    }

    @Override
    public long lifeStart(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        return reader.lifeStart(streamId, partitionKey, watermark);
    }

    @Override
    public TrimTombstoneMetadata trimHistory(
            StreamId streamId, PartitionKey partitionKey, long watermark) throws IOException {
        return reader.trimHistory(streamId, partitionKey, watermark);
    }

    @Override
    public boolean hasStream(StreamId streamId, long[] watermarks) throws IOException {
        return reader.hasStream(streamId, watermarks);
    }

    @Override
    public long scanStream(
            StreamId streamId,
            PartitionKey partitionKey,
            ScanRange range,
            long count,
            long watermark,
            EventVisitor visitor)
            throws IOException {
        return reader.scanStream(streamId, partitionKey, range, count, watermark, visitor);
    }

    @Override
    public long scanPartition(
            int partitionId, ScanRange range, long count, long watermark, EventVisitor visitor)
            throws IOException {
        return reader.scanPartition(partitionId, range, count, watermark, visitor);
    }

    @Override
    public StreamPage listStreams(StreamRange range, int count, long[] watermarks)
            throws IOException {
        return reader.listStreams(range, count, watermarks);
    }

    @Override
    public EventCounts countEvents(byte[] prefix, EventGrouping by, long[] watermarks)
            throws IOException {
        return reader.countEvents(prefix, by, watermarks);
    }
}
