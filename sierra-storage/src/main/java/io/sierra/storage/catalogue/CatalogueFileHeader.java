package io.sierra.storage.catalogue;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The first {@value #LENGTH} bytes of a catalogue file. See
 * docs/reference/index-format.md#catalog-header for the fields.
 *
 * @param firstNanos timestamp of the earliest event
 * @param lastNanos timestamp of the latest event; less than {@code firstNanos} if there is none
 */
record CatalogueFileHeader(CatalogueFileId id, long blockCount, long firstNanos, long lastNanos) {
    /** The ASCII bytes "CIDX", as a little-endian int. */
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

    ByteBuffer encode() {
        ByteBuffer buffer = ByteBuffer.allocate(LENGTH).order(ByteOrder.LITTLE_ENDIAN);
        UUID store = id.storeId();
        buffer.putInt(MAGIC).putShort((short) VERSION).putShort((short) id.partCode()).putInt(0);
        buffer.putInt(id.bucketId()).putInt(id.firstSegment()).putInt(id.lastSegment());
        buffer.putLong(store.getMostSignificantBits()).putLong(store.getLeastSignificantBits());
        buffer.putLong(blockCount).putLong(firstNanos).putLong(lastNanos);
        return buffer.putInt(CHECKSUM_OFFSET, checksum(buffer)).flip();
    }

    /** Computes the checksum of all header bytes except the checksum field. */
    private static int checksum(ByteBuffer header) {
        CRC32C crc = new CRC32C();
        crc.update(header.slice(0, CHECKSUM_OFFSET));
        int rest = CHECKSUM_OFFSET + Integer.BYTES;
        crc.update(header.slice(rest, LENGTH - rest));
        return (int) crc.getValue();
    }

    /** Decodes a little-endian header; returns null if it is invalid or not that of {@code id}. */
    static @Nullable CatalogueFileHeader decode(CatalogueFileId id, ByteBuffer buffer) {
        boolean isValid =
                buffer.remaining() == LENGTH
                        && buffer.getInt(MAGIC_OFFSET) == MAGIC
                        && buffer.getShort(VERSION_OFFSET) == VERSION
                        && buffer.getShort(PART_OFFSET) == id.partCode()
                        && buffer.getInt(CHECKSUM_OFFSET) == checksum(buffer);
        if (!isValid) return null;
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
