package io.sierra.server.retention;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.read.ListedStream;

/** A stream under one partition key: the same name may be in several partitions. */
record KeyedStream(StreamId id, PartitionKey key) {
    static KeyedStream of(ListedStream listed) {
        return new KeyedStream(listed.streamId(), listed.partitionKey());
    }
}
