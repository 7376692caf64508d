package io.sierra.storage.index;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The byte layout of an entry in a <i>position index</i>, which locates events on disk by stream
 * version or by partition sequence. An entry covers consecutive events of one stream or partition
 * in one segment; after a gap, another entry follows.
 *
 * <p>Entries are sorted by the unsigned 128-bit key that identifies the stream or partition, then
 * by their first version or sequence. See
 * docs/reference/index-format.md#partition-and-stream-entries for the fields.
 */
final class PositionIndexEntryLayout {
    static final int KEY_HIGH_OFFSET = 0;
    static final int KEY_LOW_OFFSET = KEY_HIGH_OFFSET + Long.BYTES;
    static final int FIRST_NUMBER_OFFSET = KEY_LOW_OFFSET + Long.BYTES;
    static final int LAST_LOCATION_OFFSET = FIRST_NUMBER_OFFSET + Long.BYTES;
    static final int FIRST_POSTING_OFFSET = LAST_LOCATION_OFFSET + Long.BYTES;
    static final int COUNT_OFFSET = FIRST_POSTING_OFFSET + Long.BYTES;
    static final int FLAGS_OFFSET = COUNT_OFFSET + Integer.BYTES;
    static final int LENGTH = FLAGS_OFFSET + Integer.BYTES;

    /** Flag: all events of the entry use their stream's default partition key. */
    static final int DEFAULT_PARTITION_KEY = 1;

    private PositionIndexEntryLayout() {}

    static void encode(ByteBuffer buffer, PositionIndexCursor cursor, long firstPosting)
            throws IOException {
        int count = cursor.eventCount();
        long last =
                FrameLocation.ofUnits(cursor.segmentNumber(), cursor.frameOffsetUnits(count - 1));
        buffer.putLong(cursor.keyHigh())
                .putLong(cursor.keyLow())
                .putLong(cursor.firstVersionOrSequence());
        buffer.putLong(last).putLong(firstPosting).putInt(count);
        buffer.putInt(cursor.hasDefaultPartitionKey() ? DEFAULT_PARTITION_KEY : 0);
    }
}
