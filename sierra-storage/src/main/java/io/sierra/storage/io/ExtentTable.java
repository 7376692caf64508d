package io.sierra.storage.io;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import org.jspecify.annotations.Nullable;

/**
 * The extent table of a {@link PackedSegmentFile}, which maps logical offsets to the stored pieces.
 * The file holds a head, the pieces, the table, and then copies of the table and the head, so a
 * corrupt sector loses only the pieces in it. All numbers are little-endian.
 *
 * <pre>
 * head: offset size
 *            0    4 EVTP
 *            4    4 u32, CRC-32C of bytes 8 to 32
 *            8    8 u64, length of the file with its zeros
 *           16    8 u64, offset of the table
 *           24    4 u32, number of pieces
 *           28    4 u32, CRC-32C of the table
 *           32   32 zero
 * </pre>
 *
 * <p>Each table entry is two u32: the piece's logical and physical offset, both divided by 8.
 */
public final class ExtentTable {
    static final int HEAD_BYTES = 64;
    static final int UNIT_BYTES = 8;

    private static final int ENTRY_BYTES = 2 * Integer.BYTES;
    private static final int MAGIC = 0x50545645;

    /** The magic number of an unpacked segment file: EVTS. */
    private static final int PLAIN_MAGIC = 0x53545645;

    private static final int CHECKSUM_OFFSET = 4;
    private static final int LENGTH_OFFSET = 8;
    private static final int TABLE_OFFSET = 16;
    private static final int COUNT_OFFSET = 24;
    private static final int TABLE_CHECKSUM_OFFSET = 28;
    private static final int CHECKED_END = 32;

    private static final ValueLayout.OfInt INT =
            ValueLayout.JAVA_INT_UNALIGNED.withOrder(ByteOrder.LITTLE_ENDIAN);

    private final MemorySegment entries;

    /** The loader of a mapped table; null for a table on the heap. */
    private final @Nullable PagePreloader pages;

    private final int count;

    /** Physical offset of the copy of the table that was read. */
    private final long entriesOffset;

    /** Physical offset at which the last piece ends, exclusive. */
    private final long piecesEnd;

    private final long lengthBytes;

    private ExtentTable(
            MemorySegment entries,
            @Nullable PagePreloader pages,
            long entriesOffset,
            long piecesEnd,
            long lengthBytes) {
        this.entries = entries;
        this.pages = pages;
        this.count = (int) (entries.byteSize() / ENTRY_BYTES);
        this.entriesOffset = entriesOffset;
        this.piecesEnd = piecesEnd;
        this.lengthBytes = lengthBytes;
    }

    /**
     * Reads either copy of the table; null if both are corrupt. Throws only if an I/O error leaves
     * no valid copy.
     */
    static @Nullable ExtentTable read(DeviceFile file, ByteBuffer head) throws IOException {
        long start = head.getLong(TABLE_OFFSET);
        int length = head.getInt(COUNT_OFFSET) * ENTRY_BYTES;
        IOException failure = null;
        for (int copy = 0; copy < 2; copy++) {
            long offset = start + (long) copy * length;
            try {
                ByteBuffer entries = read(file, offset, length);
                if (entries != null
                        && CompressedFileHeader.checksum(entries, 0, length)
                                == head.getInt(TABLE_CHECKSUM_OFFSET)) {
                    return new ExtentTable(
                            MemorySegment.ofArray(entries.array()),
                            /* pages= */ null,
                            offset,
                            start,
                            head.getLong(LENGTH_OFFSET));
                }
            } catch (IOException e) {
                failure = e;
            }
        }
        if (failure != null) {
            throw failure;
        }
        return null;
    }

    /** Returns a valid head of a packed or compressed file, or null if the file has none. */
    static @Nullable ByteBuffer readHead(DeviceFile file) throws IOException {
        try {
            ByteBuffer first = read(file, 0, HEAD_BYTES);
            if (first == null || first.getInt(0) == PLAIN_MAGIC) {
                return null; // read no further, because startup opens every segment
            }
            if (isHead(first)) {
                return first;
            }
        } catch (IOException _) {
            // fall back to the copy at the end
        }
        ByteBuffer last = read(file, Math.max(0, file.size() - HEAD_BYTES), HEAD_BYTES);
        return last != null && isHead(last) ? last : null;
    }

    private static boolean isHead(ByteBuffer bytes) {
        return bytes.getInt(0) != MAGIC
                ? CompressedFileHeader.decode(bytes) != null
                : CompressedFileHeader.checksum(bytes, LENGTH_OFFSET, CHECKED_END)
                        == bytes.getInt(CHECKSUM_OFFSET);
    }

    /** Reads a range of the file; returns null if the file ends before the range does. */
    private static @Nullable ByteBuffer read(DeviceFile file, long offset, int lengthBytes)
            throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(lengthBytes).order(ByteOrder.LITTLE_ENDIAN);
        return file.read(bytes, offset) < lengthBytes ? null : bytes.rewind();
    }

    /**
     * Encodes the head and both copies of the table.
     *
     * @param offsets the logical and physical offset of each piece, in 8-byte units
     * @param start physical offset of the table
     * @param lengthBytes logical length of the file
     */
    static EncodedMetadata encode(int[] offsets, long start, long lengthBytes) {
        int tableBytes = offsets.length * Integer.BYTES;
        ByteBuffer end =
                ByteBuffer.allocate(2 * tableBytes + HEAD_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        end.asIntBuffer().put(offsets).put(offsets);
        ByteBuffer head = ByteBuffer.allocate(HEAD_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        head.putInt(0, MAGIC)
                .putLong(LENGTH_OFFSET, lengthBytes)
                .putLong(TABLE_OFFSET, start)
                .putInt(COUNT_OFFSET, offsets.length * Integer.BYTES / ENTRY_BYTES)
                .putInt(TABLE_CHECKSUM_OFFSET, CompressedFileHeader.checksum(end, 0, tableBytes));
        head.putInt(
                CHECKSUM_OFFSET, CompressedFileHeader.checksum(head, LENGTH_OFFSET, CHECKED_END));
        end.put(2 * tableBytes, head.array());
        return new EncodedMetadata(head, end);
    }

    /** The bytes before ({@code head}) and after ({@code end}) the pieces of a packed file. */
    record EncodedMetadata(ByteBuffer head, ByteBuffer end) {}

    /** Returns this table as a view of the mapped file, which uses no heap. */
    ExtentTable in(MemorySegment mapped) {
        return new ExtentTable(
                mapped.asSlice(entriesOffset, entries.byteSize()),
                new PagePreloader(mapped),
                entriesOffset,
                piecesEnd,
                lengthBytes);
    }

    /** Returns the logical length of the file, including the omitted zeros. */
    long lengthBytes() {
        return lengthBytes;
    }

    int count() {
        return count;
    }

    /** Returns the index of the last extent that starts at or before a logical offset, or -1. */
    public int extentIndexAt(long fileOffset) {
        int low = 0;
        int high = count - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (logicalStartOf(middle) <= fileOffset) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return high;
    }

    /** Returns the physical offset of a logical offset, or -1 if the file omits that byte. */
    public long physicalOffsetOf(long fileOffset) {
        int piece = extentIndexAt(fileOffset);
        if (piece < 0) {
            return -1;
        }
        long offset = physicalStartOf(piece) + fileOffset - logicalStartOf(piece);
        return offset < physicalEndOf(piece) ? offset : -1;
    }

    public long logicalStartOf(int piece) {
        return bytes((long) piece * ENTRY_BYTES);
    }

    public long physicalStartOf(int piece) {
        return bytes((long) piece * ENTRY_BYTES + Integer.BYTES);
    }

    /** Returns the physical offset at which an extent ends, exclusive. */
    public long physicalEndOf(int piece) {
        return piece == count - 1 ? piecesEnd : physicalStartOf(piece + 1);
    }

    private long bytes(long offset) {
        if (pages != null) {
            pages.fetch(entries, offset, Integer.BYTES);
        }
        return Integer.toUnsignedLong(entries.get(INT, offset)) * UNIT_BYTES;
    }
}
