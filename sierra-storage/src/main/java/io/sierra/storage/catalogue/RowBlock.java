package io.sierra.storage.catalogue;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * {@value #LENGTH} bytes of a catalogue's file: a checksum, the length of the rows, the rows. A row
 * is in one block, so a look-up reads the first row of a few blocks and then one of them.
 */
final class RowBlock {
    static final int LENGTH = 16 << 10;

    private static final int CHECKSUM_OFFSET = 0;
    private static final int END_OFFSET = CHECKSUM_OFFSET + Integer.BYTES;
    private static final int ROWS_OFFSET = END_OFFSET + Integer.BYTES;

    private RowBlock() {}

    /** An empty block to put rows into. */
    static ByteBuffer newBuffer() {
        return ByteBuffer.allocate(LENGTH).order(ByteOrder.LITTLE_ENDIAN).position(ROWS_OFFSET);
    }

    static void reset(ByteBuffer block) {
        block.clear().position(ROWS_OFFSET);
    }

    static boolean isEmpty(ByteBuffer block) {
        return block.position() == ROWS_OFFSET;
    }

    /** Puts a row; false if there is no room for it. */
    static boolean put(ByteBuffer block, CatalogueRow row) {
        if (block.remaining() < row.lengthBytes()) return false;
        row.putInto(block);
        return true;
    }

    /** The rows that have been put into a block. */
    static ByteBuffer rowsOf(ByteBuffer block) {
        return block.duplicate()
                .order(ByteOrder.LITTLE_ENDIAN)
                .limit(block.position())
                .position(ROWS_OFFSET);
    }

    /** Ends a block, ready to be written. */
    static void seal(ByteBuffer block, CatalogueFileId id, long number) {
        block.putInt(END_OFFSET, block.position());
        Arrays.fill(block.array(), block.position(), LENGTH, (byte) 0);
        block.position(LENGTH);
        block.putInt(CHECKSUM_OFFSET, checksum(block, id, number));
        block.flip();
    }

    /**
     * Verifies a block and sets its position to the first row, its limit after the last one.
     *
     * @throws CorruptCatalogueException if it is not what was written there
     */
    static void open(ByteBuffer block, CatalogueFileId id, long number) throws CorruptCatalogueException {
        int end = block.getInt(END_OFFSET);
        if (block.getInt(CHECKSUM_OFFSET) != checksum(block, id, number)
                || end <= ROWS_OFFSET
                || end > LENGTH) {
            throw new CorruptCatalogueException(id, "block " + number + " is corrupt");
        }
        block.limit(end).position(ROWS_OFFSET);
    }

    /** The next row, which shares the bytes of the block; null after the last one. */
    static @Nullable CatalogueRow next(ByteBuffer block) {
        if (!block.hasRemaining()) return null;
        CatalogueRow row = CatalogueRow.at(block.array(), block.position());
        block.position(block.position() + row.lengthBytes());
        return row;
    }

    /** Checksum of the whole block, seeded with its place. */
    private static int checksum(ByteBuffer block, CatalogueFileId id, long number) {
        ByteBuffer place = ByteBuffer.allocate(3 * Long.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        place.putLong((long) id.bucketId() << Integer.SIZE | id.firstSegment());
        place.putLong(id.storeId().getLeastSignificantBits() ^ id.lastSegment());
        place.putLong((long) id.partCode() << (Long.SIZE - Short.SIZE) | number);
        CRC32C crc = new CRC32C();
        crc.update(place.flip());
        crc.update(block.array(), END_OFFSET, LENGTH - END_OFFSET);
        return (int) crc.getValue();
    }
}
