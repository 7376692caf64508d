package io.sierra.storage.index;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * Layout of an index file block: {@value #LENGTH} bytes (fewer in the last block), ending in a
 * trailer with the checksum of the whole payload and the checksum of each <i>page</i>. Page
 * checksums let a lookup verify what it reads without reading the whole block; earlier releases
 * wrote zeros in their place. All other index offsets count payload bytes only.
 *
 * <p>The checksum is seeded with {@link IndexFileId#seed}, so a misplaced block fails verification.
 * The trailer is one cache line long to keep the filter lines aligned.
 */
final class IndexBlock {
    static final int LENGTH = 64 * 1024;
    static final int TRAILER_LENGTH = 64;
    static final int PAYLOAD_LENGTH = LENGTH - TRAILER_LENGTH;

    static final int PAGE_LENGTH = 4_096;

    /** The last page is twice as long. Its second half holds the trailer, which is read anyway. */
    static final int PAGE_COUNT = TRAILER_LENGTH / Integer.BYTES - 1;

    /** Alignment of the entry and posting sections, chosen so that no entry spans two blocks. */
    static final int ALIGNMENT = 192;

    private IndexBlock() {}

    /** Returns where the payload ends within the {@value #PAGE_LENGTH} bytes around a position. */
    static long payloadEndOfPage(long position) {
        long end = (position / PAGE_LENGTH + 1) * PAGE_LENGTH;
        return end % LENGTH == 0 ? end - TRAILER_LENGTH : end;
    }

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

    /** Returns the end of a page in a block with the given payload length. */
    static int pageEnd(int page, int payloadLength) {
        return page == PAGE_COUNT - 1
                ? payloadLength
                : Math.min((page + 1) * PAGE_LENGTH, payloadLength);
    }

    /** Computes the checksum of the page at a file offset, consuming the bytes of {@code page}. */
    static int pageChecksum(long seed, long fileOffset, ByteBuffer page) {
        return checksum(~seed, fileOffset, page);
    }

    /** Removes the page checksums from {@code block} if {@code stored} has none. */
    static void matchTrailerFormat(byte[] block, byte[] stored) {
        byte[] zeros = new byte[PAGE_COUNT * Integer.BYTES];
        int start = block.length - zeros.length;
        if (start > 0 && Arrays.equals(stored, start, stored.length, zeros, 0, zeros.length)) {
            Arrays.fill(block, start, block.length, (byte) 0);
        }
    }

    /** Appends the trailer to the payload, which ends at the position of {@code block}. */
    static void putTrailer(ByteBuffer block, long seed, long blockNumber) {
        int payloadLength = block.position();
        int checksum = checksum(seed, blockNumber, block.duplicate().flip());
        block.putInt(checksum);
        for (int page = 0; page < PAGE_COUNT; page++) {
            int start = page * PAGE_LENGTH;
            int length = pageEnd(page, payloadLength) - start;
            block.putInt(
                    length <= 0
                            ? 0
                            : pageChecksum(
                                    seed,
                                    blockNumber * LENGTH + start,
                                    block.slice(start, length)));
        }
        assert block.position() == payloadLength + TRAILER_LENGTH;
    }
}
