package io.sierra.storage.index;

import java.nio.charset.StandardCharsets;

/** Uniform 64-bit hashes for index keys. Part of the file format, so they must not change. */
final class IndexHash {
    private static final long MULTIPLIER = 0x9E37_79B9_7F4A_7C15L;

    private IndexHash() {}

    /** Hashes an event id; never returns 0. Mixing is needed: a UUIDv7 starts with a timestamp. */
    static long ofEvent(long idHigh, long idLow) {
        long hash = mix(mix(idHigh) + idLow * MULTIPLIER);
        return hash == 0 ? 1 : hash;
    }

    /** Returns the upper half of a partition's index key; the lower half is the partition id. */
    static long ofPartition(int partitionId) {
        return mix(partitionId + MULTIPLIER);
    }

    /** Hashes a directory name, to distinguish the files of different buckets. */
    static long ofName(String name) {
        long hash = MULTIPLIER;
        for (byte b : name.getBytes(StandardCharsets.UTF_8)) hash = mix(hash + b);
        return hash;
    }

    /** The MurmurHash3 finalizer (Stafford's variant 13), which is a bijection. */
    static long mix(long value) {
        long z = (value ^ (value >>> 30)) * 0xBF58_476D_1CE4_E5B9L;
        z = (z ^ (z >>> 27)) * 0x94D0_49BB_1331_11EBL;
        return z ^ (z >>> 31);
    }
}
