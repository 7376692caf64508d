package io.sierra.storage.segment;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/**
 * CRC-32C (Castagnoli) over parts of buffers, seeded with the place where the bytes belong. Not for
 * use by several threads.
 */
final class SegmentChecksum {
    private static final byte[] ZEROS = new byte[1024];

    private final CRC32C crc = new CRC32C();
    private final ByteBuffer seed =
            ByteBuffer.allocate(2 * Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);

    /** Starts a checksum for bytes of this segment at this offset. */
    SegmentChecksum startAt(SegmentId segment, long fileOffset) {
        crc.reset();
        seed.clear().putLong(segment.checksumSeed()).putLong(fileOffset);
        crc.update(seed.array());
        return this;
    }

    /** Starts a checksum that is the same wherever the bytes are. */
    SegmentChecksum startAnywhere() {
        crc.reset();
        return this;
    }

    /**
     * Adds bytes of {@code buffer}, whose position and limit it leaves as they are. In a mapped one
     * all pages must have been read before.
     */
    SegmentChecksum add(ByteBuffer buffer, int offset, int lengthBytes) {
        int position = buffer.position();
        int limit = buffer.limit();
        buffer.limit(offset + lengthBytes).position(offset);
        crc.update(buffer);
        buffer.limit(limit).position(position);
        return this;
    }

    /** Adds bytes of an array. */
    SegmentChecksum add(byte[] bytes, int offset, int lengthBytes) {
        crc.update(bytes, offset, lengthBytes);
        return this;
    }

    /** Adds zeros. */
    void addZeros(long count) {
        for (long left = count; left > 0; left -= ZEROS.length) {
            crc.update(ZEROS, 0, (int) Math.min(left, ZEROS.length));
        }
    }

    int value() {
        return (int) crc.getValue();
    }
}
