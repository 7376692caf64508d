package io.sierra.storage.index;

import io.sierra.protocol.id.PartitionKey;

/** Derives a stream's 128-bit index key from its partition and the UUIDv5 of its name. */
public final class StreamHash {
    private static final long GOLDEN_RATIO = 0x9E37_79B9_7F4A_7C15L;

    private StreamHash() {}

    public static long high(PartitionKey name, int partitionId) {
        return name.mostSignificantBits() ^ salt(partitionId);
    }

    public static long low(PartitionKey name, int partitionId) {
        return name.leastSignificantBits() ^ salt(partitionId);
    }

    private static long salt(int partitionId) {
        return (partitionId + 1) * GOLDEN_RATIO;
    }
}
