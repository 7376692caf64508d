package io.sierra.storage.index;

import io.sierra.storage.io.MappedPages;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;

/**
 * A memory-mapped index file. Each block's checksum is verified on first access, so opening takes
 * constant time. Thread-safe for as long as the mapping is open.
 */
final class IndexFile {
    /** Per-thread buffer for verifying a block, reused because merges re-verify every block. */
    private static final ThreadLocal<byte[]> COPY =
            ThreadLocal.withInitial(() -> new byte[IndexBlock.LENGTH]);

    private final IndexFileHeader header;
    private final MemorySegment bytes;
    private final VerifiedBlockSet verified;

    /** Identifies this opened file in exceptions; shared with its {@link #unverified} views. */
    private final VerifiedBlockSet state;

    private final long seed;

    private IndexFile(
            IndexFileHeader header,
            MemorySegment bytes,
            VerifiedBlockSet verified,
            VerifiedBlockSet state) {
        this.header = header;
        this.bytes = bytes;
        this.verified = verified;
        this.state = state;
        this.seed = header.id().seed();
    }

    /**
     * Opens a mapped file, skipping the checksums of blocks already in {@code verified}.
     *
     * @throws CorruptIndexException if the header does not match {@code id}
     */
    static IndexFile open(IndexFileId id, MemorySegment bytes, VerifiedBlockSet verified)
            throws CorruptIndexException {
        Optional<String> problem = headerProblem(id, bytes, verified);
        if (problem.isPresent()) {
            throw new CorruptIndexException(id, verified, problem.get(), null);
        }
        IndexFileHeader header = IndexFileHeader.decode(id, bytes);
        IndexFile file = new IndexFile(header, bytes, verified, verified);
        if (!verified.contains(0)) file.verify(0);
        return file;
    }

    private static Optional<String> headerProblem(
            IndexFileId id, MemorySegment bytes, VerifiedBlockSet state)
            throws CorruptIndexException {
        try {
            Optional<String> problem = IndexFileHeader.problem(id, bytes, bytes.byteSize());
            MappedPages.throwPendingError();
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
        return new IndexFile(header, bytes, new VerifiedBlockSet(bytes.byteSize()), state);
    }

    IndexFileHeader header() {
        return header;
    }

    VerifiedBlockSet state() {
        return state;
    }

    /** Causes every block to be verified again on its next access. */
    void resetVerification() {
        verified.clear();
    }

    int getInt(long payloadOffset) throws CorruptIndexException {
        return intAt(position(payloadOffset));
    }

    /**
     * Converts a payload offset to a file position, verifying the block if necessary. A filter line
     * or entry never spans blocks, so its remaining bytes follow the returned position.
     */
    long position(long payloadOffset) throws CorruptIndexException {
        long block = payloadOffset / IndexBlock.PAYLOAD_LENGTH;
        if (!verified.contains(block)) verify(block);
        return payloadOffset + block * IndexBlock.TRAILER_LENGTH;
    }

    long longAt(long position) {
        return bytes.get(LittleEndianLayout.LONG, position);
    }

    int intAt(long position) {
        return bytes.get(LittleEndianLayout.INT, position);
    }

    /** Returns false if the Bloom filter proves that the file has no entry for a hash. */
    boolean mayContain(long hash) throws CorruptIndexException {
        return BloomFilterLine.mayContain(this, linePosition(filterLineNumber(hash)), hash);
    }

    /** Returns the value, 0 or 1, of the first filter bit that {@link #mayContain} tests. */
    long filterBit(long hash) throws CorruptIndexException {
        return BloomFilterLine.firstBit(this, linePosition(filterLineNumber(hash)), hash);
    }

    /** Adds a filter line to a prefetch list, unless the line number is out of range. */
    void addFilterLine(long line, TouchList touchList) throws CorruptIndexException {
        if (line < header.filterLineCount()) {
            long position = linePosition(line);
            touchList.add(bytes, position, position + BloomFilterLine.LENGTH);
        }
    }

    long filterLineNumber(long hash) {
        return BloomFilterLine.number(hash, header.filterLineCount());
    }

    /** Adds a range of file positions, clamped to the file, to a prefetch list. */
    void addTo(TouchList touchList, long start, long end) {
        touchList.add(bytes, start, end);
    }

    /** Returns the index of a filter line's first entry; past the last line, the entry count. */
    long firstEntry(long line) throws CorruptIndexException {
        return line == header.filterLineCount()
                ? header.entryCount()
                : BloomFilterLine.firstEntry(this, linePosition(line));
    }

    private long linePosition(long line) throws CorruptIndexException {
        return position(header.filterOffset() + line * BloomFilterLine.LENGTH);
    }

    /** Creates the exception for contents that are inconsistent, internally or with an index. */
    CorruptIndexException corrupt(String problem) {
        return new CorruptIndexException(header.id(), state, problem, null);
    }

    private void verify(long block) throws CorruptIndexException {
        long start = block * IndexBlock.LENGTH;
        long end = Math.min(start + IndexBlock.LENGTH, bytes.byteSize());
        int payloadLength = (int) (end - start - IndexBlock.TRAILER_LENGTH);
        ByteBuffer copy = copy(start, payloadLength + Integer.BYTES);
        int expected = copy.getInt(payloadLength);
        int actual = IndexBlock.checksum(seed, block, copy.limit(payloadLength));
        if (actual != expected) {
            throw corrupt(
                    String.format(
                            "checksum of the block at %d is %08x, expected %08x",
                            start, actual, expected));
        }
        verified.add(block);
    }

    /** Copies bytes into {@link #COPY}; throws if a mapped page is unreadable. */
    private ByteBuffer copy(long start, int length) throws CorruptIndexException {
        byte[] copy = COPY.get();
        try {
            MemorySegment.copy(bytes, ValueLayout.JAVA_BYTE, start, copy, 0, length);
            MappedPages.throwPendingError();
        } catch (InternalError e) {
            throw new CorruptIndexException(
                    header.id(), state, "the block at " + start + " cannot be read", e);
        }
        return ByteBuffer.wrap(copy, 0, length).order(ByteOrder.LITTLE_ENDIAN);
    }
}
