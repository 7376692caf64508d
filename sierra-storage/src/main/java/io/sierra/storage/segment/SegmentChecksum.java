package io.sierra.storage.segment;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/** A CRC-32C over buffer ranges, optionally seeded with their position. Not thread-safe. */
final class SegmentChecksum {
    private static final byte[] ZEROS = new byte[1024];

    private final CRC32C crc = new CRC32C();
    private final ByteBuffer seed =
            ByteBuffer.allocate(2 * Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);

    /** Starts a checksum that is seeded with a segment and a file offset. */
    SegmentChecksum startAt(SegmentId segment, long fileOffset) {
        crc.reset();
        seed.putLong(0, segment.checksumSeed()).putLong(Long.BYTES, fileOffset);
        crc.update(seed.array());
        return this;
    }

    /** Starts a checksum that does not depend on where the bytes are stored. */
    SegmentChecksum startUnseeded() {
        crc.reset();
        return this;
    }

    /**
     * Adds a range of a buffer, preserving its position and limit. The pages of a mapped buffer
     * must already have been checked to be readable.
     */
    SegmentChecksum add(ByteBuffer buffer, int offset, int lengthBytes) {
        int position = buffer.position();
        int limit = buffer.limit();
        buffer.limit(offset + lengthBytes).position(offset);
        crc.update(buffer);
        buffer.limit(limit).position(position);
        return this;
    }

    SegmentChecksum add(byte[] bytes, int offset, int lengthBytes) {
        crc.update(bytes, offset, lengthBytes);
        return this;
    }

    void addZeros(long count) {
        for (long left = count; left > 0; left -= ZEROS.length) {
            crc.update(ZEROS, 0, (int) Math.min(left, ZEROS.length));
        }
    }

    int value() {
        return (int) crc.getValue();
    }
}
