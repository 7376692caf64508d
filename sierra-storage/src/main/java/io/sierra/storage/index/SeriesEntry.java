package io.sierra.storage.index;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The events of one stream or partition in one segment, or a piece of them: after lost numbers,
 * another entry of the same key continues. Sorted by key (unsigned), then first number.
 * docs/internals/index-format.md#partition-and-stream-entries has the table of the fields.
 */
final class SeriesEntry {
    static final int KEY_HIGH_OFFSET = 0;
    static final int KEY_LOW_OFFSET = KEY_HIGH_OFFSET + Long.BYTES;
    static final int FIRST_NUMBER_OFFSET = KEY_LOW_OFFSET + Long.BYTES;
    static final int LAST_LOCATION_OFFSET = FIRST_NUMBER_OFFSET + Long.BYTES;
    static final int FIRST_POSTING_OFFSET = LAST_LOCATION_OFFSET + Long.BYTES;
    static final int COUNT_OFFSET = FIRST_POSTING_OFFSET + Long.BYTES;
    static final int FLAGS_OFFSET = COUNT_OFFSET + Integer.BYTES;
    static final int LENGTH = FLAGS_OFFSET + Integer.BYTES;

    /** Bit of the flags. */
    static final int DEFAULT_PARTITION_KEY = 1;

    private SeriesEntry() {}

    /** Puts the entry at a cursor. */
    static void encode(ByteBuffer buffer, SeriesCursor cursor, long firstPosting)
            throws IOException {
        int count = cursor.count();
        long last = FrameLocation.ofUnits(cursor.segmentNumber(), cursor.units(count - 1));
        buffer.putLong(cursor.keyHigh()).putLong(cursor.keyLow()).putLong(cursor.firstNumber());
        buffer.putLong(last).putLong(firstPosting).putInt(count);
        buffer.putInt(cursor.hasDefaultPartitionKey() ? DEFAULT_PARTITION_KEY : 0);
    }
}
