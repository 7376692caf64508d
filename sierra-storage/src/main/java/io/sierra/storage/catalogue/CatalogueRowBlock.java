package io.sierra.storage.catalogue;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Encodes the {@value #LENGTH}-byte blocks of a catalogue file: checksum, end offset, rows. No row
 * spans blocks, so a lookup binary-searches the blocks' first rows and then scans one block.
 */
final class CatalogueRowBlock {
    static final int LENGTH = 16 << 10;

    private static final int CHECKSUM_OFFSET = 0;
    private static final int END_OFFSET = CHECKSUM_OFFSET + Integer.BYTES;
    private static final int ROWS_OFFSET = END_OFFSET + Integer.BYTES;

    private CatalogueRowBlock() {}

    /** Returns an empty block, positioned for the first row. */
    static ByteBuffer newBuffer() {
        return ByteBuffer.allocate(LENGTH).order(ByteOrder.LITTLE_ENDIAN).position(ROWS_OFFSET);
    }

    static void reset(ByteBuffer block) {
        block.clear().position(ROWS_OFFSET);
    }

    static boolean isEmpty(ByteBuffer block) {
        return block.position() == ROWS_OFFSET;
    }

    /** Appends a row; returns false if it does not fit. */
    static boolean put(ByteBuffer block, CatalogueRow row) {
        if (block.remaining() < row.lengthBytes()) return false;
        row.putInto(block);
        return true;
    }

    /** Returns a view of the rows appended to a block so far. */
    static ByteBuffer rowsOf(ByteBuffer block) {
        return block.duplicate()
                .order(ByteOrder.LITTLE_ENDIAN)
                .limit(block.position())
                .position(ROWS_OFFSET);
    }

    /** Pads and checksums a block, and flips it for writing. */
    static void seal(ByteBuffer block, CatalogueFileId id, long number) {
        block.putInt(END_OFFSET, block.position());
        Arrays.fill(block.array(), block.position(), LENGTH, (byte) 0);
        block.position(LENGTH);
        block.putInt(CHECKSUM_OFFSET, checksum(block, id, number));
        block.flip();
    }

    /** Verifies a block's checksum, and sets its position and limit to enclose the rows. */
    static void open(ByteBuffer block, CatalogueFileId id, long number)
            throws CorruptCatalogueException {
        int end = block.getInt(END_OFFSET);
        if (block.getInt(CHECKSUM_OFFSET) != checksum(block, id, number)
                || end <= ROWS_OFFSET
                || end > LENGTH) {
            throw new CorruptCatalogueException(id, "block " + number + " is corrupt");
        }
        block.limit(end).position(ROWS_OFFSET);
    }

    /** Returns the next row as a view of the block's bytes, or null at the end. */
    static @Nullable CatalogueRow next(ByteBuffer block) {
        if (!block.hasRemaining()) return null;
        CatalogueRow row = CatalogueRow.at(block.array(), block.position());
        block.position(block.position() + row.lengthBytes());
        return row;
    }

    /** Computes a block's checksum, seeded with its file id and block number. */
    private static int checksum(ByteBuffer block, CatalogueFileId id, long number) {
        ByteBuffer prefix = ByteBuffer.allocate(3 * Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        prefix.putLong((long) id.bucketId() << Integer.SIZE | id.firstSegment());
        prefix.putLong(id.storeId().getLeastSignificantBits() ^ id.lastSegment());
        prefix.putLong((long) id.partCode() << (Long.SIZE - Short.SIZE) | number);
        CRC32C crc = new CRC32C();
        crc.update(prefix.flip());
        crc.update(block.array(), END_OFFSET, LENGTH - END_OFFSET);
        return (int) crc.getValue();
    }
}
