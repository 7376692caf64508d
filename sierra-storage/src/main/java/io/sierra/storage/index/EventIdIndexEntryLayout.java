package io.sierra.storage.index;

import java.nio.ByteBuffer;

/**
 * Layout of an event index entry: the {@link IndexHash#ofEvent} hash of the event id, then the
 * {@link FrameLocation}. Entries are sorted by unsigned hash, then by location.
 */
final class EventIdIndexEntryLayout {
    static final int HASH_OFFSET = 0;
    static final int LOCATION_OFFSET = HASH_OFFSET + Long.BYTES;
    static final int LENGTH = LOCATION_OFFSET + Long.BYTES;

    private EventIdIndexEntryLayout() {}

    static void encode(ByteBuffer buffer, long hash, long location) {
        buffer.putLong(hash).putLong(location);
    }
}
