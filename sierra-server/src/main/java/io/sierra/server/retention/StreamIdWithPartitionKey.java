package io.sierra.server.retention;

import static io.sierra.storage.read.EventFieldCopier.partitionKeyOf;
import static io.sierra.storage.read.EventFieldCopier.streamIdOf;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.EventView;
import io.sierra.storage.read.ListedStream;

/** A stream id with its partition key. The same id can exist in several partitions. */
record StreamIdWithPartitionKey(StreamId id, PartitionKey key) {
    static StreamIdWithPartitionKey of(EventView event) {
        return new StreamIdWithPartitionKey(streamIdOf(event), partitionKeyOf(event));
    }

    static StreamIdWithPartitionKey of(ListedStream listed) {
        return new StreamIdWithPartitionKey(listed.streamId(), listed.partitionKey());
    }
}
