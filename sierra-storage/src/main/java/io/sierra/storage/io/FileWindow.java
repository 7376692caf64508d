package io.sierra.storage.io;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A sliding in-memory window over a file. It reads the file instead of mapping it, because an
 * unreadable sector is hard to survive in a mapping; see {@link MappedPageGuard}.
 */
public final class FileWindow implements AutoCloseable {
    /** Minimum alignment of reads, and the granularity at which unreadable bytes are skipped. */
    public static final int BLOCK_BYTES = 4_096;

    /** Default length of one read. */
    public static final int CHUNK_BYTES = 1 << 20;

    /** Fills unreadable blocks. Not zero, because zeros would look like the end of the log. */
    private static final byte UNREADABLE = (byte) 0xEE;

    private record UnreadableRange(long start, long end, String problem) {}

    private final DeviceFile file;
    private final LongConsumer bytesRead;
    private final int chunkBytes;
    private final int blockBytes;
    private final List<UnreadableRange> unreadable = new ArrayList<>();

    /** The buffer's memory; allocated lazily, as closing a shared arena pauses all threads. */
    private @Nullable Arena arena;

    private MemorySegment memory = MemorySegment.NULL;
    private MemorySegment bytes = memory;
    private long start;
    private int generation;

    /** True once a failed read has been retried after a delay. */
    private boolean hasWaited;

    /** Creates a window that owns and closes a file. */
    public FileWindow(DeviceFile file) {
        this(file, _ -> {}, CHUNK_BYTES);
    }

    /**
     * Creates a window with a custom read size.
     *
     * @param bytesRead receives the byte count of each read, and may block to throttle reading
     * @param chunkBytes minimum read length except at the end of the file; a multiple of the block
     *     size
     */
    public FileWindow(DeviceFile file, LongConsumer bytesRead, int chunkBytes) {
        this.file = file;
        this.bytesRead = bytesRead;
        this.chunkBytes = chunkBytes;
        this.blockBytes = Math.max(BLOCK_BYTES, file.alignmentBytes());
    }

    /** Returns the bytes that are currently in the window. */
    public MemorySegment bytes() {
        return bytes;
    }

    /** Returns a counter that changes whenever {@link #bytes} is replaced or refilled. */
    public int generation() {
        return generation;
    }

    /** Returns the file offset of the window's first byte, a multiple of 8. */
    public long startOffset() {
        return start;
    }

    private long end() {
        return start + bytes.byteSize();
    }

    public long fileLengthBytes() throws IOException {
        return file.size();
    }

    /** Loads a range into the window; returns false if the file ends before the range does. */
    public boolean tryLoad(long fileOffset, long lengthBytes) throws IOException {
        if (fileOffset < start || fileOffset + lengthBytes > end()) {
            long fileEnd = file.size();
            load(fileOffset, Math.clamp(fileEnd - fileOffset, 0, lengthBytes), fileEnd);
        }
        return fileOffset + lengthBytes <= end();
    }

    /** Tries to load a short range and nothing else, keeping a prefix that is already loaded. */
    public void loadExactly(long fileOffset, long lengthBytes) {
        int loaded = fileOffset == start ? (int) bytes.byteSize() : 0;
        if (lengthBytes <= loaded || lengthBytes > memory.byteSize() || !unreadable.isEmpty()) {
            return;
        }
        start = fileOffset;
        try {
            setLength(
                    loaded
                            + file.read(
                                    memory.asSlice(loaded, lengthBytes - loaded).asByteBuffer(),
                                    start + loaded));
        } catch (IOException _) {
            invalidate(); // cover() repeats the read, and handles the error
        }
    }

    /** Discards the buffered bytes, so that the next access rereads. Unreadable ranges are kept. */
    public void invalidate() {
        setLength(0);
    }

    /** Frees a buffer that has grown beyond the default read length for one long range. */
    public void releaseIfOversized() {
        if (memory.byteSize() > Math.max(chunkBytes, CHUNK_BYTES)) {
            free();
            arena = null;
            memory = MemorySegment.NULL;
            invalidate();
        }
    }

    private void setLength(int lengthBytes) {
        bytes = memory.asSlice(0, lengthBytes);
        generation++;
    }

    /** Returns the read error recorded for any block in [from, to), or null if there is none. */
    public @Nullable String readErrorIn(long from, long to) {
        for (UnreadableRange part : unreadable) {
            if (part.start() < to && from < part.end()) {
                return part.problem();
            }
        }
        return null;
    }

    private void load(long fileOffset, long lengthBytes, long fileEnd) throws IOException {
        long first = fileOffset & -blockBytes;
        int minLength =
                Math.toIntExact(Math.max(blockBytes, endOfBlock(fileOffset + lengthBytes) - first));
        // Many callers need only the checkpoint, and should not pay for decoding a whole chunk.
        int maxLength = first == 0 && file.isPacked() ? minLength : Math.max(chunkBytes, minLength);
        int length = Math.clamp(endOfBlock(fileEnd) - first, minLength, maxLength);
        grow(length);
        start = first;
        setLength(0);
        setLength(read(first, length));
        bytesRead.accept(bytes.byteSize());
    }

    private long endOfBlock(long fileOffset) {
        return Math.ceilDiv(fileOffset, blockBytes) * (long) blockBytes;
    }

    /** Grows the buffer geometrically up to the chunk size, because the file may be growing. */
    @SuppressWarnings("MustBeClosedChecker") // free closes the arena
    private void grow(int length) {
        if (memory.byteSize() < length) {
            long lengthBytes = Math.max(length, Math.min(chunkBytes, 2 * memory.byteSize()));
            free();
            arena = Arena.ofShared();
            memory = arena.allocate(lengthBytes, blockBytes);
        }
    }

    private int read(long from, int length) throws IOException {
        if (readErrorIn(from, from + length) != null) {
            return readBlocks(from, length);
        }
        try {
            return file.read(memory.asSlice(0, length).asByteBuffer(), from);
        } catch (StorageUnavailableException e) {
            throw e; // not a bad sector
        } catch (IOException _) {
            return readBlocks(from, length);
        }
    }

    /** Reads block by block, skipping known bad blocks, on which a disk may stall for seconds. */
    private int readBlocks(long from, int maxLength) throws IOException {
        int length = Math.clamp(file.size() - from, 0, maxLength);
        for (int at = 0; at < length; at += blockBytes) {
            if (readErrorIn(from + at, from + at + blockBytes) != null) {
                memory.asSlice(at, blockBytes).fill(UNREADABLE);
                continue;
            }
            ByteBuffer block = memory.asSlice(at, blockBytes).asByteBuffer();
            try {
                int count = readWithRetry(block, from + at);
                if (count < blockBytes) {
                    return at + count;
                }
            } catch (StorageUnavailableException e) {
                throw e;
            } catch (IOException e) {
                memory.asSlice(at, blockBytes).fill(UNREADABLE);
                recordUnreadable(from + at, String.valueOf(e.getMessage()));
            }
        }
        return length;
    }

    /** Reads a block. Only the window's first failure is retried, as a bad disk has many. */
    private int readWithRetry(ByteBuffer block, long offset) throws IOException {
        try {
            return file.read(block, offset);
        } catch (IOException e) {
            if (hasWaited) {
                throw e;
            }
            hasWaited = true;
            file.backOffBeforeRetry();
            return file.read(block.clear(), offset);
        }
    }

    private void recordUnreadable(long offset, String problem) {
        long end = offset + blockBytes;
        if (!unreadable.isEmpty() && unreadable.getLast().end() == offset) {
            UnreadableRange before = unreadable.removeLast();
            unreadable.add(new UnreadableRange(before.start(), end, before.problem()));
        } else {
            unreadable.add(new UnreadableRange(offset, end, problem));
        }
    }

    private void free() {
        if (arena != null) {
            arena.close();
        }
    }

    @Override
    public void close() throws IOException {
        free();
        file.close();
    }
}
