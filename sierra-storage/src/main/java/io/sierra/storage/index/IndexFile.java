package io.sierra.storage.index;

import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.io.PagePreloader;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;

/**
 * A memory-mapped index file. Each page is verified on first access, so opening takes constant
 * time. Thread-safe for as long as the mapping is open.
 */
final class IndexFile {
    /** Per-thread buffer for verifying a block, reused because merges re-verify every block. */
    private static final ThreadLocal<byte[]> COPY =
            ThreadLocal.withInitial(() -> new byte[IndexBlock.LENGTH]);

    private final IndexFileHeader header;
    private final MemorySegment bytes;
    private final PagePreloader pages;
    private final VerifiedPageSet verified;

    /** Identifies this opened file in exceptions; shared with its {@link #unverified} views. */
    private final VerifiedPageSet state;

    private final long seed;

    private IndexFile(
            IndexFileHeader header,
            MemorySegment bytes,
            PagePreloader pages,
            VerifiedPageSet verified,
            VerifiedPageSet state) {
        this.header = header;
        this.bytes = bytes;
        this.pages = pages;
        this.verified = verified;
        this.state = state;
        this.seed = header.id().seed();
    }

    /**
     * Opens a mapped file, skipping the checksums of blocks already in {@code verified}.
     *
     * @throws CorruptIndexException if the header does not match {@code id}
     */
    static IndexFile open(IndexFileId id, MemorySegment bytes, VerifiedPageSet verified)
            throws CorruptIndexException {
        PagePreloader pages = new PagePreloader(bytes);
        pages.fetch(0, IndexFileHeader.LENGTH);
        Optional<String> problem = headerProblem(id, bytes, verified);
        if (problem.isPresent()) {
            throw new CorruptIndexException(id, verified, problem.get(), null);
        }
        IndexFileHeader header = IndexFileHeader.decode(id, bytes);
        IndexFile file = new IndexFile(header, bytes, pages, verified, verified);
        if (!verified.contains(0)) file.verifyBlock(0);
        return file;
    }

    private static Optional<String> headerProblem(
            IndexFileId id, MemorySegment bytes, VerifiedPageSet state)
            throws CorruptIndexException {
        try {
            Optional<String> problem = IndexFileHeader.problem(id, bytes, bytes.byteSize());
            MappedPageGuard.throwPendingError();
            return problem;
        } catch (InternalError e) {
            throw new CorruptIndexException(id, state, "the header cannot be read", e);
        }
    }

    /**
     * Returns a view that verifies every block again. Copies get new checksums, so without this a
     * block that became corrupt after its first verification would be copied as valid.
     */
    IndexFile unverified() {
        return new IndexFile(header, bytes, pages, new VerifiedPageSet(bytes.byteSize()), state);
    }

    /** Returns a view that reads ahead, for a pass over the whole file. */
    IndexFile sequential() {
        return new IndexFile(
                header, bytes, pages.forSequentialScan(/* isBackwards= */ false), verified, state);
    }

    IndexFileHeader header() {
        return header;
    }

    VerifiedPageSet state() {
        return state;
    }

    /** Causes every block to be verified again on its next access. */
    void resetVerification() {
        verified.clear();
    }

    int getInt(long payloadOffset) throws CorruptIndexException {
        return intAt(position(payloadOffset, Integer.BYTES));
    }

    /**
     * Converts a payload offset to a file position, and loads and verifies {@code length} bytes
     * there. A filter line or entry never spans blocks, so its remaining bytes follow the returned
     * position.
     */
    long position(long payloadOffset, int length) throws CorruptIndexException {
        long position = positionOf(payloadOffset);
        if (!verified.contains(position)) verify(position);
        if (!verified.contains(position + length - 1)) verify(position + length - 1);
        pages.fetch(position, position + length);
        return position;
    }

    /** Like {@link IndexFile#position}, for a pass that reads many values from each page. */
    final class Window {
        private long startOffset;
        private long endOffset;
        private long startPosition;

        long position(long payloadOffset, int length) throws CorruptIndexException {
            if (payloadOffset < startOffset || payloadOffset + length > endOffset) {
                startPosition = IndexFile.this.position(payloadOffset, length);
                startOffset = payloadOffset;
                long endPosition = IndexBlock.payloadEndOfPage(startPosition + length - 1);
                endOffset = startOffset + endPosition - startPosition;
            }
            return startPosition + payloadOffset - startOffset;
        }
    }

    private static long positionOf(long payloadOffset) {
        return payloadOffset
                + payloadOffset / IndexBlock.PAYLOAD_LENGTH * IndexBlock.TRAILER_LENGTH;
    }

    long longAt(long position) {
        return bytes.get(LittleEndianLayout.LONG, position);
    }

    int intAt(long position) {
        return bytes.get(LittleEndianLayout.INT, position);
    }

    /** Returns false if the Bloom filter proves that the file has no entry for a hash. */
    boolean mayContain(long hash) throws CorruptIndexException {
        return BloomFilterCacheLine.mayContain(this, linePosition(filterLineNumber(hash)), hash);
    }

    /** Returns the value, 0 or 1, of the first filter bit that {@link #mayContain} tests. */
    long filterBit(long hash) throws CorruptIndexException {
        return BloomFilterCacheLine.firstBit(this, linePosition(filterLineNumber(hash)), hash);
    }

    /** Adds a filter line to a prefetch list, unless the line number is out of range. */
    void addFilterLine(long line, MemoryPrefetchList touchList) {
        if (line < header.filterLineCount()) {
            prefetch(lineOffset(line), lineOffset(line + 1), touchList);
        }
    }

    long filterLineNumber(long hash) {
        return BloomFilterCacheLine.number(hash, header.filterLineCount());
    }

    /** Adds a payload range to a prefetch list, or else starts reading the range from the disk. */
    void prefetch(long startOffset, long endOffset, MemoryPrefetchList touchList) {
        long start = positionOf(startOffset);
        long end = positionOf(endOffset - 1) + 1;
        if (pages.checkOrStartFetch(start, end)) {
            touchList.add(bytes, start, end);
        } else if (!verified.contains(start)) {
            var _ =
                    pages.checkOrStartFetch(
                            trailerOf(start), trailerOf(start) + IndexBlock.TRAILER_LENGTH);
        }
    }

    /** Returns the index of a filter line's first entry; past the last line, the entry count. */
    long firstEntry(long line) throws CorruptIndexException {
        return line == header.filterLineCount()
                ? header.entryCount()
                : BloomFilterCacheLine.firstEntry(this, linePosition(line));
    }

    private long linePosition(long line) throws CorruptIndexException {
        return position(lineOffset(line), BloomFilterCacheLine.LENGTH);
    }

    private long lineOffset(long line) {
        return header.filterOffset() + line * BloomFilterCacheLine.LENGTH;
    }

    /** Creates the exception for contents that are inconsistent, internally or with an index. */
    CorruptIndexException corrupt(String problem) {
        return new CorruptIndexException(header.id(), state, problem, null);
    }

    /** Returns the position of the trailer of the block that contains a position. */
    private long trailerOf(long position) {
        long blockEnd = position - position % IndexBlock.LENGTH + IndexBlock.LENGTH;
        return Math.min(blockEnd, bytes.byteSize()) - IndexBlock.TRAILER_LENGTH;
    }

    /** Verifies the page at a position. If its checksum is absent or differs, the block decides. */
    private void verify(long position) throws CorruptIndexException {
        long blockStart = position - position % IndexBlock.LENGTH;
        long trailer = trailerOf(position);
        int page =
                Math.min(
                        (int) (position - blockStart) / IndexBlock.PAGE_LENGTH,
                        IndexBlock.PAGE_COUNT - 1);
        long start = blockStart + (long) page * IndexBlock.PAGE_LENGTH;
        long end = blockStart + IndexBlock.pageEnd(page, (int) (trailer - blockStart));
        var _ = pages.checkOrStartFetch(start, end); // overlaps with the read of the trailer
        int expected = copy(trailer + (page + 1L) * Integer.BYTES, Integer.BYTES).getInt();
        if (expected != 0
                && expected
                        == IndexBlock.pageChecksum(seed, start, copy(start, (int) (end - start)))) {
            verified.add(start, end);
        } else {
            verifyBlock(blockStart / IndexBlock.LENGTH);
        }
    }

    private void verifyBlock(long block) throws CorruptIndexException {
        long start = block * IndexBlock.LENGTH;
        int payloadLength = (int) (trailerOf(start) - start);
        ByteBuffer copy = copy(start, payloadLength + Integer.BYTES);
        int expected = copy.getInt(payloadLength);
        int actual = IndexBlock.checksum(seed, block, copy.limit(payloadLength));
        if (actual != expected) {
            throw corrupt(
                    String.format(
                            "checksum of the block at %d is %08x, expected %08x",
                            start, actual, expected));
        }
        verified.add(start, start + payloadLength);
    }

    /** Copies bytes into {@link #COPY}; throws if a mapped page is unreadable. */
    private ByteBuffer copy(long start, int length) throws CorruptIndexException {
        byte[] copy = COPY.get();
        try {
            pages.fetch(start, start + length);
            MemorySegment.copy(bytes, ValueLayout.JAVA_BYTE, start, copy, 0, length);
            MappedPageGuard.throwPendingError();
        } catch (InternalError e) {
            throw new CorruptIndexException(
                    header.id(),
                    state,
                    "the block at " + (start - start % IndexBlock.LENGTH) + " cannot be read",
                    e);
        }
        return ByteBuffer.wrap(copy, 0, length).order(ByteOrder.LITTLE_ENDIAN);
    }
}
