package io.sierra.consumers.subscription;

import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A live view of the positions of a subscription's sources, confined to its thread. */
final class SubscriptionPositionsView implements Positions {
    private final List<PartitionReadCursor> partitions;

    /**
     * Sources by stream id. An id under two partition keys is reported once, with the lower
     * position, because FROM MAP cannot express more and resuming from there loses no events.
     */
    private final Map<StreamLookupKey, List<StreamReadCursor>> streams = new LinkedHashMap<>();

    SubscriptionPositionsView(List<? extends EventReadCursor> sources) {
        partitions =
                sources.stream()
                        .filter(PartitionReadCursor.class::isInstance)
                        .map(PartitionReadCursor.class::cast)
                        .toList();
        sources.stream()
                .filter(StreamReadCursor.class::isInstance)
                .map(StreamReadCursor.class::cast)
                .forEach(this::addStream);
    }

    private void addStream(StreamReadCursor stream) {
        StreamLookupKey name = StreamLookupKey.of(stream.streamId().utf8());
        streams.merge(
                name,
                List.of(stream),
                (some, one) -> Stream.concat(some.stream(), one.stream()).toList());
    }

    @Override
    public int size() {
        return partitions.size() + streams.size();
    }

    @Override
    public void forEachPartition(PartitionVisitor visitor) {
        for (PartitionReadCursor partition : partitions) {
            visitor.onPartition(partition.partitionId(), partition.position());
        }
    }

    @Override
    public void forEachStream(StreamVisitor visitor) {
        for (List<StreamReadCursor> stream : streams.values()) {
            StreamReadCursor slowest = stream.getFirst();
            if (stream.size() > 1) {
                slowest =
                        stream.stream()
                                .min(Comparator.comparingLong(StreamReadCursor::position))
                                .orElseThrow();
            }
            visitor.onStream(slowest.streamId().utf8(), slowest.position());
        }
    }
}
