package io.sierra.storage.io;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The 64-byte header (<i>head</i>) of a compressed segment file. The file consists of the head, the
 * metadata, the groups of compressed frames, and copies of the metadata and the head. The metadata
 * is the segment header, the dictionary and the table of groups. See
 * docs/reference/file-format.md#compressed-segments.
 *
 * @param dataEnd exclusive logical end of the frames
 * @param copyOffset physical offset of the copy of the metadata
 */
record CompressedFileHeader(
        long dataEnd,
        long checksumSeed,
        long baseMillis,
        long copyOffset,
        int tableBlocks,
        int dictionaryBytes,
        int dictionaryChecksum,
        int segmentHeaderChecksum) {
    static final int BYTES = 64;
    static final int SEGMENT_HEADER_BYTES = 64;

    /** A group holds the frames that start within this many logical bytes, or one longer frame. */
    static final int GROUP_BYTES = 4_096;

    // A table block has the start of each of its groups, the end of its last group, its number and
    // its checksum. An entry is a logical and a physical offset, both divided by UNIT_BYTES.
    static final int BLOCK_BYTES = 256;
    static final int GROUPS_PER_BLOCK = 30;
    static final int ENTRY_BYTES = 8;
    static final int UNIT_BYTES = 8;
    static final int BLOCK_NUMBER_OFFSET = 248;
    static final int BLOCK_CHECKSUM_OFFSET = 252;

    private static final int MAGIC = 0x5A545645;
    private static final int FIELDS_OFFSET = 8;

    /** Returns null unless the bytes are a valid head. */
    static @Nullable CompressedFileHeader decode(ByteBuffer bytes) {
        if (bytes.getInt(0) != MAGIC
                || bytes.getInt(Integer.BYTES) != checksum(bytes, FIELDS_OFFSET, BYTES)) {
            return null;
        }
        bytes.position(FIELDS_OFFSET);
        CompressedFileHeader head =
                new CompressedFileHeader(
                        bytes.getLong(),
                        bytes.getLong(),
                        bytes.getLong(),
                        bytes.getLong(),
                        bytes.getInt(),
                        bytes.getInt(),
                        bytes.getInt(),
                        bytes.getInt());
        boolean isInRange =
                head.dataEnd > 0
                        && head.copyOffset > 0
                        && head.tableBlocks > 0
                        && Integer.toUnsignedLong(head.dictionaryBytes)
                                <= ZstdDictionaryTrainer.MAX_DICTIONARY_BYTES;
        return isInRange ? head : null;
    }

    ByteBuffer encode() {
        ByteBuffer bytes =
                CompressedLayout.allocateBuffer(BYTES).putInt(MAGIC).position(FIELDS_OFFSET);
        bytes.putLong(dataEnd).putLong(checksumSeed).putLong(baseMillis).putLong(copyOffset);
        bytes.putInt(tableBlocks).putInt(dictionaryBytes);
        bytes.putInt(dictionaryChecksum).putInt(segmentHeaderChecksum);
        return bytes.putInt(Integer.BYTES, checksum(bytes, FIELDS_OFFSET, BYTES)).clear();
    }

    /** Returns the offset of a table block within the metadata. */
    static long blockOffset(int dictionaryBytes, int block) {
        return SEGMENT_HEADER_BYTES
                + FrameLayout.align(dictionaryBytes)
                + (long) block * BLOCK_BYTES;
    }

    static int checksum(ByteBuffer bytes, int start, int end) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.slice(start, end - start));
        return (int) crc.getValue();
    }
}
