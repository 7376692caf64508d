package io.sierra.consumers.subscription;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A live view of the positions of a subscription's sources, confined to its thread. */
final class SubscriptionPositionsView implements Positions {
    private final List<PartitionReadCursor> partitions = new ArrayList<>();

    /**
     * Sources by stream id. An id under two partition keys is reported once, with the lower
     * position, because FROM MAP cannot express more and resuming from there loses no events.
     */
    private final Map<StreamLookupKey, List<StreamReadCursor>> streams = new LinkedHashMap<>();

    SubscriptionPositionsView(List<? extends EventReadCursor> sources) {
        for (EventReadCursor source : sources) {
            switch (source) {
                case PartitionReadCursor partition -> partitions.add(partition);
                case StreamReadCursor stream ->
                        streams.computeIfAbsent(
                                        StreamLookupKey.of(stream.streamId().utf8()),
                                        _ -> new ArrayList<>(1))
                                .add(stream);
            }
        }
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
                        Collections.min(
                                stream, Comparator.comparingLong(StreamReadCursor::position));
            }
            visitor.onStream(slowest.streamId().utf8(), slowest.position());
        }
    }
}
