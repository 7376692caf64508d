package io.sierra.storage.index;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * First {@value #LENGTH} bytes of an index file's payload; the first block's checksum covers it.
 * docs/internals/index-format.md#index-header has the table of the fields.
 *
 * <p>After it follow {@link BloomFilterLine}s, entries ({@link EventEntry} or {@link SeriesEntry}) and
 * postings, each padded with zeros until the payload so far is a multiple of {@value
 * IndexBlock#ALIGNMENT}.
 */
record IndexFileHeader(
        IndexFileId id,
        long dataLengthBytes,
        long entryCount,
        long filterLineCount,
        long postingCount) {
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
    static final int LENGTH = POSTING_COUNT_OFFSET + 2 * Long.BYTES;

    /** Exclusive limit of each count: no file has more, and computed lengths do not overflow. */
    private static final long COUNT_END = 1L << 48;

    /** Header of an index with a filter as long as its entries need. */
    static IndexFileHeader of(
            IndexFileId id, long dataLengthBytes, long entryCount, long postingCount) {
        long lines = BloomFilterLine.countFor(entryCount);
        return new IndexFileHeader(id, dataLengthBytes, entryCount, lines, postingCount);
    }

    /** Offset of the first filter line in the payload. */
    long filterOffset() {
        return LENGTH;
    }

    /** Offset of the first entry in the payload. */
    long entriesOffset() {
        return IndexBlock.aligned(LENGTH + filterLineCount * BloomFilterLine.LENGTH);
    }

    /** Offset of the first posting in the payload. */
    long postingsOffset() {
        return entriesOffset() + IndexBlock.aligned(entryCount * id.kind().entryLength());
    }

    long payloadLength() {
        return postingsOffset() + IndexBlock.aligned(postingCount * Integer.BYTES);
    }

    /** Puts the header at the position of a little-endian buffer. */
    void encode(ByteBuffer buffer) {
        buffer.putInt(id.kind().magic()).putShort((short) VERSION).putShort((short) 0);
        buffer.putInt(id.firstSegment()).putInt(id.lastSegment()).putLong(id.bucketHash());
        buffer.putLong(dataLengthBytes).putLong(entryCount).putLong(filterLineCount);
        buffer.putLong(postingCount).putLong(0);
    }

    /** Reads the counts of a header that says it is {@code id}'s. Nothing is verified yet. */
    static IndexFileHeader decode(IndexFileId id, MemorySegment file) {
        return new IndexFileHeader(
                id,
                file.get(LittleEndianLayout.LONG, DATA_LENGTH_OFFSET),
                file.get(LittleEndianLayout.LONG, ENTRY_COUNT_OFFSET),
                file.get(LittleEndianLayout.LONG, FILTER_LINE_COUNT_OFFSET),
                file.get(LittleEndianLayout.LONG, POSTING_COUNT_OFFSET));
    }

    /**
     * Reason why a file is not the one that {@code id} names, or not of this length.
     *
     * @param file its bytes, at least those of the header if it has them
     */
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
