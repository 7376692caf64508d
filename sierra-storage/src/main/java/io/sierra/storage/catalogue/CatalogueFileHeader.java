package io.sierra.storage.catalogue;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * First {@value #LENGTH} bytes of a catalogue's file. docs/internals/index-format.md#catalog-header
 * has the table with what the fields mean.
 *
 * @param firstNanos time of the earliest event in these segments
 * @param lastNanos of the latest one; less than the first if there is none
 */
record CatalogueFileHeader(CatalogueFileId id, long blockCount, long firstNanos, long lastNanos) {
    /** "CIDX". */
    static final int MAGIC = 0x58444943;

    static final int VERSION = 2;

    static final int MAGIC_OFFSET = 0;
    static final int VERSION_OFFSET = MAGIC_OFFSET + Integer.BYTES;
    static final int PART_OFFSET = VERSION_OFFSET + Short.BYTES;
    static final int CHECKSUM_OFFSET = PART_OFFSET + Short.BYTES;
    static final int BUCKET_ID_OFFSET = CHECKSUM_OFFSET + Integer.BYTES;
    static final int FIRST_SEGMENT_OFFSET = BUCKET_ID_OFFSET + Integer.BYTES;
    static final int LAST_SEGMENT_OFFSET = FIRST_SEGMENT_OFFSET + Integer.BYTES;
    static final int STORE_ID_OFFSET = LAST_SEGMENT_OFFSET + Integer.BYTES;
    static final int BLOCK_COUNT_OFFSET = STORE_ID_OFFSET + 2 * Long.BYTES;
    static final int FIRST_NANOS_OFFSET = BLOCK_COUNT_OFFSET + Long.BYTES;
    static final int LAST_NANOS_OFFSET = FIRST_NANOS_OFFSET + Long.BYTES;
    static final int LENGTH = LAST_NANOS_OFFSET + Long.BYTES;

    /** The header as it is stored. */
    ByteBuffer encode() {
        ByteBuffer buffer = ByteBuffer.allocate(LENGTH).order(ByteOrder.LITTLE_ENDIAN);
        UUID store = id.storeId();
        buffer.putInt(MAGIC).putShort((short) VERSION).putShort((short) id.partCode()).putInt(0);
        buffer.putInt(id.bucketId()).putInt(id.firstSegment()).putInt(id.lastSegment());
        buffer.putLong(store.getMostSignificantBits()).putLong(store.getLeastSignificantBits());
        buffer.putLong(blockCount).putLong(firstNanos).putLong(lastNanos);
        return buffer.putInt(CHECKSUM_OFFSET, checksum(buffer)).flip();
    }

    /** Checksum of all but itself. */
    private static int checksum(ByteBuffer header) {
        CRC32C crc = new CRC32C();
        crc.update(header.slice(0, CHECKSUM_OFFSET));
        int rest = CHECKSUM_OFFSET + Integer.BYTES;
        crc.update(header.slice(rest, LENGTH - rest));
        return (int) crc.getValue();
    }

    /**
     * Reads a header.
     *
     * @param buffer the bytes that were read, little-endian
     * @return null if it is not that of {@code id}
     */
    static @Nullable CatalogueFileHeader decode(CatalogueFileId id, ByteBuffer buffer) {
        boolean isWhole =
                buffer.remaining() == LENGTH
                        && buffer.getInt(MAGIC_OFFSET) == MAGIC
                        && buffer.getShort(VERSION_OFFSET) == VERSION
                        && buffer.getShort(PART_OFFSET) == id.partCode()
                        && buffer.getInt(CHECKSUM_OFFSET) == checksum(buffer);
        if (!isWhole) return null;
        UUID store =
                new UUID(
                        buffer.getLong(STORE_ID_OFFSET),
                        buffer.getLong(STORE_ID_OFFSET + Long.BYTES));
        CatalogueFileId found =
                new CatalogueFileId(
                        store,
                        buffer.getInt(BUCKET_ID_OFFSET),
                        buffer.getInt(FIRST_SEGMENT_OFFSET),
                        buffer.getInt(LAST_SEGMENT_OFFSET),
                        id.part(),
                        id.endsSegment());
        return found.equals(id)
                ? new CatalogueFileHeader(
                        id,
                        buffer.getLong(BLOCK_COUNT_OFFSET),
                        buffer.getLong(FIRST_NANOS_OFFSET),
                        buffer.getLong(LAST_NANOS_OFFSET))
                : null;
    }
}
