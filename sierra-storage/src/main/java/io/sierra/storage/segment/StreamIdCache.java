package io.sierra.storage.segment;

import io.sierra.protocol.id.StreamId;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A direct-mapped cache of recently read stream ids. Creating a {@link StreamId} computes a SHA-1,
 * and a log scan sees the same streams repeatedly. Not thread-safe.
 */
final class StreamIdCache {
    /** Number of cache slots, a power of two. Each cached id takes about 100 bytes. */
    private static final int CAPACITY = 1024;

    private final @Nullable StreamId[] slots = new StreamId[CAPACITY];

    /** Returns the stream id with this name, taking ownership of the array. */
    StreamId of(byte[] utf8) {
        int hash = Arrays.hashCode(utf8);
        int slot = (hash ^ (hash >>> 16)) & (CAPACITY - 1);
        StreamId cached = slots[slot];
        if (cached == null || !Arrays.equals(cached.utf8(), utf8)) {
            cached = StreamId.ofUtf8(utf8);
            slots[slot] = cached;
        }
        return cached;
    }
}
