package io.sierra.storage.index;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;

/**
 * A stream's index key: the 122 hash bits of its name's version 5 UUID, mixed with its partition
 * id. Equal names in different partitions are different streams. Readers guard against collisions
 * by comparing the name in the frame.
 */
public record StreamKey(long high, long low) {
    private static final long GOLDEN_RATIO = 0x9E37_79B9_7F4A_7C15L;

    public static StreamKey of(StreamId streamId, int partitionId) {
        PartitionKey name = streamId.defaultPartitionKey();
        long salt = (partitionId + 1) * GOLDEN_RATIO;
        return new StreamKey(name.mostSignificantBits() ^ salt, name.leastSignificantBits() ^ salt);
    }

    /** Returns the key under which the tombstones that end the stream's generations are indexed. */
    public static StreamKey ofGenerationTombstones(StreamId streamId, int partitionId) {
        return of(streamId, ~partitionId - 1); // a negative id, which no real partition has
    }
}
