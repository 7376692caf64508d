package io.sierra.client.test.groups;

import io.sierra.consumers.groups.GroupManager;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.testing.StoredEvent;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ListedStream;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipPolicy;
import io.sierra.storage.read.StreamListPage;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.read.StubReader;
import java.util.List;
import java.util.Optional;

/** Reads the part of the {@link SharedLog} that has reached one node. */
final class ReplicaReader implements StubReader {
    private final SharedLog log;
    private final long[] watermarks;

    ReplicaReader(SharedLog log) {
        this.log = log;
        this.watermarks = log.ends();
    }

    void advance(int partitionId, long end) {
        watermarks[partitionId] = Math.max(watermarks[partitionId], end);
    }

    @Override
    public long watermark(int partitionId) {
        return watermarks[partitionId];
    }

    @Override
    public boolean get(EventId id, EventVisitor visitor) {
        throw new UnsupportedOperationException("groups do not read events by id");
    }

    @Override
    public long streamVersion(StreamId id, PartitionKey key, long watermark) {
        List<StoredEvent> events = log.stream(id, key);
        int version = events.size() - 1;
        while (version >= 0 && events.get(version).partitionSequence() >= watermark) {
            version--;
        }
        return version;
    }

    @Override
    public long scanStream(
            StreamId id,
            PartitionKey key,
            ScanRange range,
            long count,
            long watermark,
            EventVisitor visitor) {
        return scan(
                log.stream(id, key), streamVersion(id, key, watermark) + 1, range, count, visitor);
    }

    @Override
    public long scanPartition(
            int partitionId,
            ScanRange range,
            long count,
            long watermark,
            ScanSkipPolicy skips,
            EventVisitor visitor) {
        return scan(
                log.partition(partitionId),
                Math.min(watermark, watermarks[partitionId]),
                range,
                count,
                visitor);
    }

    /** Lists only the stream of the simulated group. */
    @Override
    public StreamListPage listStreams(StreamNameRange range, int count, long[] ends) {
        StreamId id = GroupManager.stateStreamOf(Setup.GROUP);
        PartitionKey key = id.defaultPartitionKey();
        int partitionId = log.partitioning.partitionOf(key);
        long version = streamVersion(id, key, ends[partitionId]);
        return version < 0 || !range.hasPrefix(id.utf8())
                ? StreamListPage.EMPTY
                : new StreamListPage(
                        List.of(
                                new ListedStream(
                                        id, key, partitionId, version, /* lastNanos= */ 0)),
                        Optional.empty());
    }

    private long scan(
            List<StoredEvent> events, long end, ScanRange range, long count, EventVisitor visitor) {
        long last = Math.min(range.last(), end - 1);
        long next = range.isBackwards() ? last : range.first();
        long left = count;
        while (range.first() <= next && next <= last) {
            if (left == 0) {
                return next;
            }
            StoredEvent event = events.get((int) next);
            if (!log.isHidden(event, range.startMillis())) {
                left = visitor.onEvent(event) ? left - 1 : 0;
            }
            next += range.isBackwards() ? -1 : 1;
        }
        return ScanRange.NO_MORE;
    }
}
