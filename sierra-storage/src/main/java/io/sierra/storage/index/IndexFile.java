package io.sierra.storage.index;

import io.sierra.storage.io.MappedPages;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;

/**
 * A mapped index file. A block is verified when something is first read from it, so opening costs
 * the same at any length. For any thread, as long as the mapping lives.
 */
final class IndexFile {
    /** Copy of the block that a thread verifies: merges verify each block once more. */
    private static final ThreadLocal<byte[]> COPY =
            ThreadLocal.withInitial(() -> new byte[IndexBlock.LENGTH]);

    private final IndexFileHeader header;
    private final MemorySegment bytes;
    private final VerifiedBlockSet verified;

    /** State of the file that errors name, also those of {@link #unverified}. */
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
     * Opens a file.
     *
     * @param bytes the whole file
     * @param verified blocks of this file that have been verified already
     * @throws CorruptIndexException if it is not what {@code id} says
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
     * View of the same file that verifies every block once more. For copies, which get new
     * checksums: a block that has gone bad since the first look must not become valid by that.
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

    /** Has every block verified again when something is next read from it. */
    void forgetVerified() {
        verified.clear();
    }

    int getInt(long payloadOffset) throws CorruptIndexException {
        return intAt(position(payloadOffset));
    }

    /**
     * Position in the file of a byte of the payload, whose block has been verified. A filter line
     * or an entry is in one block, so the positions of its other bytes follow.
     */
    long position(long payloadOffset) throws CorruptIndexException {
        long block = payloadOffset / IndexBlock.PAYLOAD_LENGTH;
        if (!verified.contains(block)) verify(block);
        return payloadOffset + block * IndexBlock.TRAILER_LENGTH;
    }

    /** The long at a {@link #position}. */
    long longAt(long position) {
        return bytes.get(LittleEndianLayout.LONG, position);
    }

    /** The int at a {@link #position}. */
    int intAt(long position) {
        return bytes.get(LittleEndianLayout.INT, position);
    }

    /** Whether a key may be among the entries, by the filter. */
    boolean mayContain(long hash) throws CorruptIndexException {
        return BloomFilterLine.mayContain(this, linePosition(filterLineNumber(hash)), hash);
    }

    /** The first bit that {@link #mayContain} looks at, 0 or 1. */
    long filterBit(long hash) throws CorruptIndexException {
        return BloomFilterLine.firstBit(this, linePosition(filterLineNumber(hash)), hash);
    }

    /** Adds a line of the filter, if there is one of this number. */
    void addFilterLine(long line, TouchList places) throws CorruptIndexException {
        if (line < header.filterLineCount()) {
            long position = linePosition(line);
            places.add(bytes, position, position + BloomFilterLine.LENGTH);
        }
    }

    /** Number of the line of the filter that a key has. */
    long filterLineNumber(long hash) {
        return BloomFilterLine.number(hash, header.filterLineCount());
    }

    /** Adds bytes from one position to another, as far as the file has them. */
    void addTo(TouchList places, long start, long end) {
        places.add(bytes, start, end);
    }

    /**
     * Number of the first entry of a filter line, at which those of the line before end.
     *
     * @param line up to the number of lines, inclusive
     */
    long firstEntry(long line) throws CorruptIndexException {
        return line == header.filterLineCount()
                ? header.entryCount()
                : BloomFilterLine.firstEntry(this, linePosition(line));
    }

    private long linePosition(long line) throws CorruptIndexException {
        return position(header.filterOffset() + line * BloomFilterLine.LENGTH);
    }

    /** Error for contents that contradict themselves or another index. */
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

    /** A copy in {@link #COPY}; throws if a page could not be read, see {@link MappedPages}. */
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
