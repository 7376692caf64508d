package io.sierra.storage.index;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The first {@value #LENGTH} payload bytes of an index file, covered by the first block's checksum.
 * See docs/reference/index-format.md#index-header for the fields.
 *
 * <p>The header is followed by {@link BloomFilterCacheLine}s, entries ({@link
 * EventIdIndexEntryLayout} or {@link PositionIndexEntryLayout}) and postings, each zero-padded to a
 * multiple of {@value IndexBlock#ALIGNMENT}.
 */
record IndexFileHeader(
        IndexFileId id,
        long dataLengthBytes,
        long entryCount,
        long filterLineCount,
        long postingCount,
        long newestIdTime) {
    static final int VERSION = 3;

    static final int MAGIC_OFFSET = 0;
    static final int VERSION_OFFSET = MAGIC_OFFSET + Integer.BYTES;
    static final int FIRST_SEGMENT_OFFSET = VERSION_OFFSET + 2 * Short.BYTES;
    static final int LAST_SEGMENT_OFFSET = FIRST_SEGMENT_OFFSET + Integer.BYTES;
    static final int BUCKET_HASH_OFFSET = LAST_SEGMENT_OFFSET + Integer.BYTES;
    static final int DATA_LENGTH_OFFSET = BUCKET_HASH_OFFSET + Long.BYTES;
    static final int ENTRY_COUNT_OFFSET = DATA_LENGTH_OFFSET + Long.BYTES;
    static final int FILTER_LINE_COUNT_OFFSET = ENTRY_COUNT_OFFSET + Long.BYTES;
    static final int POSTING_COUNT_OFFSET = FILTER_LINE_COUNT_OFFSET + Long.BYTES;
    static final int NEWEST_ID_TIME_OFFSET = POSTING_COUNT_OFFSET + Long.BYTES;
    static final int LENGTH = NEWEST_ID_TIME_OFFSET + Long.BYTES;

    /** Exclusive upper bound of each count, low enough that computed lengths cannot overflow. */
    private static final long COUNT_END = 1L << 48;

    /** Creates a header whose Bloom filter is sized for the number of entries. */
    static IndexFileHeader of(
            IndexFileId id, long dataLengthBytes, long entryCount, long postingCount) {
        long lines = BloomFilterCacheLine.countFor(entryCount);
        return new IndexFileHeader(
                id, dataLengthBytes, entryCount, lines, postingCount, EventIdTimestamp.UNKNOWN);
    }

    /** Returns the header of an event index with the given highest {@link EventIdTimestamp}. */
    IndexFileHeader withNewestIdTime(long time) {
        return new IndexFileHeader(
                id, dataLengthBytes, entryCount, filterLineCount, postingCount, time);
    }

    long filterOffset() {
        return LENGTH;
    }

    long entriesOffset() {
        return IndexBlock.aligned(LENGTH + filterLineCount * BloomFilterCacheLine.LENGTH);
    }

    long postingsOffset() {
        return entriesOffset() + IndexBlock.aligned(entryCount * id.kind().entryLength());
    }

    long payloadLength() {
        return postingsOffset() + IndexBlock.aligned(postingCount * Integer.BYTES);
    }

    void encode(ByteBuffer buffer) {
        buffer.putInt(id.kind().magic()).putShort((short) VERSION).putShort((short) 0);
        buffer.putInt(id.firstSegment()).putInt(id.lastSegment()).putLong(id.bucketHash());
        buffer.putLong(dataLengthBytes).putLong(entryCount).putLong(filterLineCount);
        buffer.putLong(postingCount).putLong(newestIdTime);
    }

    /** Reads the counts from a file's header, without validating them. */
    static IndexFileHeader decode(IndexFileId id, MemorySegment file) {
        return new IndexFileHeader(
                id,
                file.get(LittleEndianLayout.LONG, DATA_LENGTH_OFFSET),
                file.get(LittleEndianLayout.LONG, ENTRY_COUNT_OFFSET),
                file.get(LittleEndianLayout.LONG, FILTER_LINE_COUNT_OFFSET),
                file.get(LittleEndianLayout.LONG, POSTING_COUNT_OFFSET),
                file.get(LittleEndianLayout.LONG, NEWEST_ID_TIME_OFFSET));
    }

    /** Returns why a header does not match {@code id} or the file length; empty if it does. */
    static Optional<String> problem(IndexFileId id, MemorySegment file, long lengthBytes) {
        if (lengthBytes < LENGTH + IndexBlock.TRAILER_LENGTH) {
            return Optional.of("only " + lengthBytes + " bytes long");
        }
        return mismatch("magic", id.kind().magic(), file.get(LittleEndianLayout.INT, MAGIC_OFFSET))
                .or(() -> mismatch("version", VERSION, version(file)))
                .or(() -> mismatch("segment", id.firstSegment(), firstSegment(file)))
                .or(() -> mismatch("last segment", id.lastSegment(), lastSegment(file)))
                .or(() -> mismatch("bucket hash", id.bucketHash(), bucketHash(file)))
                .or(() -> lengthProblem(decode(id, file), lengthBytes));
    }

    private static Optional<String> lengthProblem(IndexFileHeader header, long lengthBytes) {
        if (!isCount(header.entryCount)
                || !isCount(header.postingCount)
                || !isCount(header.filterLineCount)
                || header.filterLineCount == 0) {
            return Optional.of("invalid counts in " + header);
        }
        return mismatch("length", IndexBlock.fileLength(header.payloadLength()), lengthBytes);
    }

    private static Optional<String> mismatch(String what, long expected, long actual) {
        return expected == actual
                ? Optional.empty()
                : Optional.of(what + " is " + actual + ", expected " + expected);
    }

    private static boolean isCount(long count) {
        return 0 <= count && count < COUNT_END;
    }

    private static int version(MemorySegment file) {
        return file.get(LittleEndianLayout.SHORT, VERSION_OFFSET);
    }

    private static int firstSegment(MemorySegment file) {
        return file.get(LittleEndianLayout.INT, FIRST_SEGMENT_OFFSET);
    }

    private static int lastSegment(MemorySegment file) {
        return file.get(LittleEndianLayout.INT, LAST_SEGMENT_OFFSET);
    }

    private static long bucketHash(MemorySegment file) {
        return file.get(LittleEndianLayout.LONG, BUCKET_HASH_OFFSET);
    }
}
