package io.sierra.storage.read;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.index.StreamHash;

/**
 * Key of a stream in the indexes: the 122 hash bits of its name's version 5 UUID, mixed with its
 * partition. A stream belongs to a partition, so equal names in two of them are two streams. A
 * reader that follows a key to a frame compares the name there.
 */
public record StreamKey(long high, long low) {

    /** Key of the stream with this name in this partition. */
    public static StreamKey of(StreamId streamId, int partitionId) {
        PartitionKey name = streamId.defaultPartitionKey();
        return new StreamKey(StreamHash.high(name, partitionId), StreamHash.low(name, partitionId));
    }

    /** Key under which the index has the orders that have ended the lives of a stream. */
    public static StreamKey ofLives(StreamId streamId, int partitionId) {
        return of(streamId, ~partitionId - 1); // as in a partition that no store has
    }
}
