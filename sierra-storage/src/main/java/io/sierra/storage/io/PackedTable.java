package io.sierra.storage.io;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Places of the pieces of a {@link PackedFile}, which begins with a head, goes on with the pieces
 * and the table, and ends with copies of the table and of the head: no damaged sector costs more
 * than the pieces in it. All numbers are little-endian.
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
 * <p>The table has for each piece two u32: its offset in the file with its zeros, and its offset
 * here, both divided by 8.
 */
public final class PackedTable {
    static final int HEAD_BYTES = 64;
    static final int UNIT_BYTES = 8;

    private static final int ENTRY_BYTES = 2 * Integer.BYTES;
    private static final int MAGIC = 0x50545645;

    /** First bytes of a segment's file that is not packed: EVTS. */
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
    private final int count;

    /** Where the entries stand in the file: one of two copies. */
    private final long entriesOffset;

    /** Exclusive end of the last piece. */
    private final long piecesEnd;

    private final long lengthBytes;

    private PackedTable(
            MemorySegment entries, long entriesOffset, long piecesEnd, long lengthBytes) {
        this.entries = entries;
        this.count = (int) (entries.byteSize() / ENTRY_BYTES);
        this.entriesOffset = entriesOffset;
        this.piecesEnd = piecesEnd;
        this.lengthBytes = lengthBytes;
    }

    /**
     * Reads the table of a file; null if the file is not packed, or both copies are damaged. Waits
     * for errors of the disk to end: a packed file that is taken for another one looks damaged.
     */
    static @Nullable PackedTable read(DeviceFile file) {
        try {
            return tryToRead(file);
        } catch (IOException _) {
            file.awaitEndOfErrors();
        }
        try {
            return tryToRead(file);
        } catch (IOException _) {
            return null; // whoever reads the rest meets the same
        }
    }

    /** Fails only if the disk can read neither of two copies. */
    private static @Nullable PackedTable tryToRead(DeviceFile file) throws IOException {
        ByteBuffer head = readHead(file);
        if (head == null) {
            return null;
        }
        long start = head.getLong(TABLE_OFFSET);
        int length = head.getInt(COUNT_OFFSET) * ENTRY_BYTES;
        IOException failure = null;
        for (int copy = 0; copy < 2; copy++) {
            long offset = start + (long) copy * length;
            try {
                ByteBuffer entries = read(file, offset, length);
                if (entries != null
                        && checksum(entries.array(), 0, length)
                                == head.getInt(TABLE_CHECKSUM_OFFSET)) {
                    return new PackedTable(
                            MemorySegment.ofArray(entries.array()),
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

    private static @Nullable ByteBuffer readHead(DeviceFile file) throws IOException {
        try {
            ByteBuffer first = read(file, 0, HEAD_BYTES);
            if (first == null || first.getInt(0) == PLAIN_MAGIC) {
                return null; // no more is read of it: a start opens all segments
            }
            if (isHead(first)) {
                return first;
            }
        } catch (IOException _) {
            // then the copy
        }
        ByteBuffer last = read(file, Math.max(0, file.size() - HEAD_BYTES), HEAD_BYTES);
        return last != null && isHead(last) ? last : null;
    }

    private static boolean isHead(ByteBuffer bytes) {
        return bytes.getInt(0) == MAGIC
                && checksum(bytes.array(), LENGTH_OFFSET, CHECKED_END)
                        == bytes.getInt(CHECKSUM_OFFSET);
    }

    /** Bytes of the file; null if it does not have them. */
    private static @Nullable ByteBuffer read(DeviceFile file, long offset, int lengthBytes)
            throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(lengthBytes).order(ByteOrder.LITTLE_ENDIAN);
        return file.read(bytes, offset) < lengthBytes ? null : bytes.rewind();
    }

    private static int checksum(byte[] bytes, int start, int end) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, start, end - start);
        return (int) crc.getValue();
    }

    /**
     * The table as it is written, with both copies, and the head.
     *
     * @param places for each piece the two numbers of its entry
     * @param start offset of the table
     * @param lengthBytes length of the file with its zeros
     */
    static Encoded encode(int[] places, long start, long lengthBytes) {
        int tableBytes = places.length * Integer.BYTES;
        ByteBuffer end =
                ByteBuffer.allocate(2 * tableBytes + HEAD_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        end.asIntBuffer().put(places).put(places);
        ByteBuffer head = ByteBuffer.allocate(HEAD_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        head.putInt(0, MAGIC)
                .putLong(LENGTH_OFFSET, lengthBytes)
                .putLong(TABLE_OFFSET, start)
                .putInt(COUNT_OFFSET, places.length * Integer.BYTES / ENTRY_BYTES)
                .putInt(TABLE_CHECKSUM_OFFSET, checksum(end.array(), 0, tableBytes));
        head.putInt(CHECKSUM_OFFSET, checksum(head.array(), LENGTH_OFFSET, CHECKED_END));
        end.put(2 * tableBytes, head.array());
        return new Encoded(head, end);
    }

    /**
     * What a file has besides its pieces.
     *
     * @param head its first bytes
     * @param end all behind the pieces
     */
    record Encoded(ByteBuffer head, ByteBuffer end) {}

    /** The same table in place, where it takes no memory. */
    PackedTable in(MemorySegment mapped) {
        return new PackedTable(
                mapped.asSlice(entriesOffset, entries.byteSize()),
                entriesOffset,
                piecesEnd,
                lengthBytes);
    }

    /** Waits until a table that is {@linkplain #in in place} is in memory. */
    void fetch(SlowPages pages) {
        pages.fetch(entries, 0, entries.byteSize());
    }

    /** Length of the file with its zeros. */
    long lengthBytes() {
        return lengthBytes;
    }

    int count() {
        return count;
    }

    /** Number of the last piece that begins at this offset or before; -1 if there is none. */
    public int pieceAt(long fileOffset) {
        int low = 0;
        int high = count - 1;
        while (low <= high) {
            int middle = (low + high) >>> 1;
            if (startOf(middle) <= fileOffset) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return high;
    }

    /** Offset at which a piece begins in the file with its zeros. */
    public long startOf(int piece) {
        return bytes((long) piece * ENTRY_BYTES);
    }

    /** Offset at which a piece begins here. */
    public long placeOf(int piece) {
        return bytes((long) piece * ENTRY_BYTES + Integer.BYTES);
    }

    /** Exclusive end of a piece here. */
    public long endOf(int piece) {
        return piece == count - 1 ? piecesEnd : placeOf(piece + 1);
    }

    private long bytes(long offset) {
        return Integer.toUnsignedLong(entries.get(INT, offset)) * UNIT_BYTES;
    }
}
