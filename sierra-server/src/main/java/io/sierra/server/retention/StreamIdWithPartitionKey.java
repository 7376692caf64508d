package io.sierra.server.retention;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ListedStream;

/** A stream id with its partition key. The same id can exist in several partitions. */
record StreamIdWithPartitionKey(StreamId id, PartitionKey key) {
    static StreamIdWithPartitionKey of(EventView event) {
        byte[] name = new byte[event.streamIdLengthBytes()];
        event.copyStreamId(name, 0);
        return new StreamIdWithPartitionKey(
                StreamId.ofUtf8(name),
                new PartitionKey(
                        event.partitionKeyMostSignificantBits(),
                        event.partitionKeyLeastSignificantBits()));
    }

    static StreamIdWithPartitionKey of(ListedStream listed) {
        return new StreamIdWithPartitionKey(listed.streamId(), listed.partitionKey());
    }
}
