package io.sierra.storage.io;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * The flags and number encodings of a <i>record</i>, the form that one frame has in a compressed
 * segment file. See docs/reference/file-format.md#compressed-segments.
 */
public final class CompressedLayout {
    /** A longer frame is stored unchanged, so that readers can stream parts of the frame. */
    public static final int MAX_FRAME_BYTES = 64 << 10;

    /** Generous, because a varint can be longer than its field. */
    public static final int MAX_RECORD_BYTES = 2 * MAX_FRAME_BYTES;

    // The two lowest flag bits give the origin of the partition key.
    static final int KEY_MASK = 3;
    static final int KEY_STORED = 0;
    static final int KEY_OF_NAME = 1;
    static final int KEY_OF_TAG = 2;

    /** The chain, salt, transaction id and partition key are all zero. */
    static final int NO_IDS = 3;

    /** The frame is of {@link #EVENTS_KIND}, and ends with its only event, which has no flags. */
    static final int SIMPLE = 4;

    /** All event ids are version 7 UUIDs that contain the partition hash. */
    static final int SHORT_IDS = 8;

    /** The text is a zstd block. */
    static final int ZSTD = 16;

    static final int EVENTS_KIND = 1;
    static final int UUID_BYTES = 16;
    static final long NANOS_PER_MILLI = 1_000_000;

    static final int ID_TIME_SHIFT = 16;
    static final long ID_VERSION_MASK = 0xF000;
    static final long ID_VERSION = 0x7000;
    static final long ID_HIGH_RANDOM = 0x0FFF;
    static final int ID_LOW_RANDOM_BITS = 46;
    static final long ID_LOW_RANDOM = (1L << ID_LOW_RANDOM_BITS) - 1;

    private CompressedLayout() {}

    /** Allocates a little-endian buffer on the heap. */
    public static ByteBuffer allocateBuffer(int lengthBytes) {
        return ByteBuffer.allocate(lengthBytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Returns the variant and partition hash that the generated event ids of a frame share. */
    static long idPrefix(ByteBuffer frame) {
        long keyLow = frame.getLong(FrameLayout.PARTITION_KEY_OFFSET + Long.BYTES);
        return Long.MIN_VALUE | (keyLow & (0xFFFFL << ID_LOW_RANDOM_BITS));
    }

    /** Returns the total length of an event's names, metadata and payload. */
    static int textBytes(ByteBuffer frame, int event) {
        return frame.getInt(event + EventLayout.PAYLOAD_LENGTH_OFFSET)
                + frame.getInt(event + EventLayout.METADATA_LENGTH_OFFSET)
                + Byte.toUnsignedInt(frame.get(event + EventLayout.STREAM_ID_LENGTH_OFFSET))
                + Byte.toUnsignedInt(frame.get(event + EventLayout.NAME_LENGTH_OFFSET));
    }

    static byte[] firstStreamName(ByteBuffer frame) {
        int event = FrameLayout.HEADER_LENGTH;
        byte[] name =
                new byte
                        [Byte.toUnsignedInt(
                                frame.get(event + EventLayout.STREAM_ID_LENGTH_OFFSET))];
        frame.get(event + EventLayout.FIXED_LENGTH, name);
        return name;
    }
}
