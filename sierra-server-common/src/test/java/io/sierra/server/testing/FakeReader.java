package io.sierra.server.testing;

import io.sierra.protocol.event.EventGrouping;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.Partitioning;
import io.sierra.protocol.id.StreamId;
import io.sierra.server.state.InternalStateStreams;
import io.sierra.storage.read.EventCounts;
import io.sierra.storage.read.EventVisitor;
import io.sierra.storage.read.ScanRange;
import io.sierra.storage.read.ScanSkipPolicy;
import io.sierra.storage.read.StreamListPage;
import io.sierra.storage.read.StreamNameRange;
import io.sierra.storage.read.StubReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/** The reader of a {@link FakeNode}. Tests can block its reads or make them fail. */
final class FakeReader implements StubReader {
    private final Partitioning partitioning;
    private final List<FakePartition> partitions;
    private final ThreadGate gate;
    private volatile @Nullable String problem;

    FakeReader(Partitioning partitioning, List<FakePartition> partitions, ThreadGate gate) {
        this.partitioning = partitioning;
        this.partitions = partitions;
        this.gate = gate;
    }

    void failWith(@Nullable String text) {
        problem = text;
    }

    @Override
    public long watermark(int partitionId) {
        return partitions.get(partitionId).watermark();
    }

    @Override
    public boolean get(EventId id, EventVisitor visitor) throws IOException {
        enter();
        for (FakePartition partition : partitions) {
            StoredEvent event = partition.find(id);
            if (event != null) {
                visitor.onEvent(event);
                return true;
            }
        }
        return false;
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
        enter();
        return visit(
                stream(streamId, partitionKey, watermark),
                StoredEvent::streamVersion,
                range,
                count,
                visitor);
    }

    @Override
    public long streamVersion(StreamId streamId, PartitionKey partitionKey, long watermark)
            throws IOException {
        enter();
        return stream(streamId, partitionKey, watermark).size() - 1L;
    }

    @Override
    public long scanPartition(
            int partitionId,
            ScanRange range,
            long count,
            long watermark,
            ScanSkipPolicy skips,
            EventVisitor visitor)
            throws IOException {
        enter();
        return visit(
                partitions.get(partitionId).select(watermark, _ -> true),
                StoredEvent::partitionSequence,
                range,
                count,
                visitor);
    }

    /** Supports only the listing of consumer group logs, which is always empty. */
    @Override
    public StreamListPage listStreams(StreamNameRange range, int count, long[] watermarks)
            throws IOException {
        return InternalStateStreams.hasPrefix(range.prefix(), range.prefix().length)
                ? StreamListPage.EMPTY
                : StubReader.super.listStreams(range, count, watermarks);
    }

    /** Counts events, ignoring the requested grouping. */
    @Override
    public EventCounts countEvents(byte[] prefix, EventGrouping by, long[] watermarks)
            throws IOException {
        failIfAsked(); // skips the gate, which would also block the server's background count
        List<StoredEvent> events = new ArrayList<>();
        for (int id = 0; id < watermarks.length; id++) {
            events.addAll(partitions.get(id).select(watermarks[id], _ -> true));
        }
        long streams = events.stream().filter(event -> event.streamVersion() == 0).count();
        return new EventCounts(streams, events.size(), new TreeMap<>());
    }

    private List<StoredEvent> stream(StreamId streamId, PartitionKey key, long watermark) {
        return partitions
                .get(partitioning.partitionOf(key))
                .select(
                        watermark,
                        e -> e.streamId().equals(streamId) && e.partitionKey().equals(key));
    }

    /** Visits a range in ascending order, and reports where the next page starts. */
    private static long visit(
            List<StoredEvent> events,
            ToLongFunction<StoredEvent> number,
            ScanRange range,
            long count,
            EventVisitor visitor) {
        long left = count;
        for (StoredEvent event : events) {
            if (range.contains(number.applyAsLong(event))) {
                if (left == 0) return number.applyAsLong(event);
                left = visitor.onEvent(event) ? left - 1 : 0;
            }
        }
        return ScanRange.NO_MORE;
    }

    private void enter() throws IOException {
        gate.pass();
        failIfAsked();
    }

    private void failIfAsked() throws IOException {
        String text = problem;
        if (text != null) {
            throw new IOException(text);
        }
    }
}
