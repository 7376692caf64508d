package io.sierra.storage.index;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/**
 * Layout of an index file block: {@value #LENGTH} bytes (fewer in the last block), ending in a
 * trailer with a checksum and zeros. All other index offsets count payload bytes only.
 *
 * <p>The checksum is seeded with {@link IndexFileId#seed}, so a misplaced block fails verification.
 * The trailer is one cache line long to keep the filter lines aligned.
 */
final class IndexBlock {
    static final int LENGTH = 64 * 1024;
    static final int TRAILER_LENGTH = 64;
    static final int PAYLOAD_LENGTH = LENGTH - TRAILER_LENGTH;

    /** Alignment of the entry and posting sections, chosen so that no entry spans two blocks. */
    static final int ALIGNMENT = 192;

    private IndexBlock() {}

    /** Returns the length, including block trailers, of a file with the given payload. */
    static long fileLength(long payloadLength) {
        return payloadLength + TRAILER_LENGTH * blockCount(payloadLength);
    }

    static long blockCount(long payloadLength) {
        return Math.ceilDiv(payloadLength, PAYLOAD_LENGTH);
    }

    static long aligned(long length) {
        return Math.ceilDiv(length, ALIGNMENT) * ALIGNMENT;
    }

    /** Computes a block's checksum, consuming the remaining bytes of {@code payload}. */
    static int checksum(long seed, long blockNumber, ByteBuffer payload) {
        ByteBuffer prefix = ByteBuffer.allocate(2 * Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        CRC32C crc = new CRC32C();
        crc.update(prefix.putLong(seed).putLong(blockNumber).flip());
        crc.update(payload);
        return (int) crc.getValue();
    }

    /** Appends the trailer to the payload, which ends at the position of {@code block}. */
    static void putTrailer(ByteBuffer block, long seed, long blockNumber) {
        int payloadLength = block.position();
        int checksum = checksum(seed, blockNumber, block.duplicate().flip());
        block.putInt(checksum).put(new byte[TRAILER_LENGTH - Integer.BYTES]);
        assert block.position() == payloadLength + TRAILER_LENGTH;
    }
}
