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
 * A sliding part of a file in memory. The file is read, not mapped: an unreadable sector is an
 * answer here, and hard to survive in a mapping, see {@link MappedPages}.
 */
public final class FileWindow implements AutoCloseable {
    /**
     * Reads begin and end at multiples of this, or of {@link DeviceFile#blockBytes} if that is
     * more; unreadable bytes are left out in such pieces.
     */
    public static final int BLOCK_BYTES = 4_096;

    /** Length of a read if nothing else is said. */
    public static final int CHUNK_BYTES = 1 << 20;

    /** Stands for unreadable bytes; neither zeros, which are an end, nor a frame. */
    private static final byte UNREADABLE = (byte) 0xEE;

    /** Unreadable bytes from {@code start} to {@code end}, exclusive. */
    private record Unreadable(long start, long end, String problem) {}

    private final DeviceFile file;
    private final LongConsumer bytesRead;
    private final int chunkBytes;
    private final int blockBytes;
    private final List<Unreadable> unreadable = new ArrayList<>();

    /** Null before the first read: closing one stops all threads for a moment. */
    private @Nullable Arena arena;

    private MemorySegment memory = MemorySegment.NULL;
    private MemorySegment bytes = memory;
    private long start;
    private int generation;

    /** Whether a read that had failed was tried again after a while. */
    private boolean hasWaited;

    /** A window on a file, which is closed with it. */
    public FileWindow(DeviceFile file) {
        this(file, _ -> {}, CHUNK_BYTES);
    }

    /**
     * The same with reads of another length.
     *
     * @param bytesRead is told how much was read after each read, and may wait
     * @param chunkBytes least length of a read, unless the file ends before; a multiple of the
     *     file's blocks
     */
    public FileWindow(DeviceFile file, LongConsumer bytesRead, int chunkBytes) {
        this.file = file;
        this.bytesRead = bytesRead;
        this.chunkBytes = chunkBytes;
        this.blockBytes = Math.max(BLOCK_BYTES, file.blockBytes());
    }

    /** Bytes that are in memory. */
    public MemorySegment bytes() {
        return bytes;
    }

    /** Number that changes with the segment or the contents of {@link #bytes}. */
    public int generation() {
        return generation;
    }

    /** File offset of the first of these bytes; a multiple of 8. */
    public long start() {
        return start;
    }

    /** Exclusive end of the bytes in memory. */
    private long end() {
        return start + bytes.byteSize();
    }

    /** Length of the file by now. */
    public long fileLengthBytes() throws IOException {
        return file.size();
    }

    /** Brings a part of the file into memory; false if the file does not have all of it. */
    public boolean cover(long fileOffset, long lengthBytes) throws IOException {
        if (fileOffset < start || fileOffset + lengthBytes > end()) {
            long fileEnd = file.size();
            load(fileOffset, Math.clamp(fileEnd - fileOffset, 0, lengthBytes), fileEnd);
        }
        return fileOffset + lengthBytes <= end();
    }

    /**
     * Forgets the bytes in memory: the next look is at the file as it is then. Unreadable bytes
     * stay noted, even if a later read succeeds.
     */
    public void forget() {
        setLength(0);
    }

    private void setLength(int lengthBytes) {
        bytes = memory.asSlice(0, lengthBytes);
        generation++;
    }

    /** Reason why some of this part of the file could not be read; null if all could. */
    public @Nullable String problemIn(long from, long to) {
        for (Unreadable part : unreadable) {
            if (part.start() < to && from < part.end()) {
                return part.problem();
            }
        }
        return null;
    }

    private void load(long fileOffset, long lengthBytes, long fileEnd) throws IOException {
        long first = fileOffset & -blockBytes;
        int least =
                Math.toIntExact(Math.max(blockBytes, endOfBlock(fileOffset + lengthBytes) - first));
        int length = Math.clamp(endOfBlock(fileEnd) - first, least, Math.max(chunkBytes, least));
        grow(length);
        start = first;
        setLength(0);
        setLength(read(first, length));
        bytesRead.accept(bytes.byteSize());
    }

    private long endOfBlock(long fileOffset) {
        return Math.ceilDiv(fileOffset, blockBytes) * (long) blockBytes;
    }

    /** Doubles the memory at least, as the file may be growing. */
    private void grow(int length) {
        if (memory.byteSize() < length) {
            long lengthBytes = Math.max(length, Math.min(chunkBytes, 2 * memory.byteSize()));
            free();
            arena = Arena.ofShared();
            memory = arena.allocate(lengthBytes, blockBytes);
        }
    }

    private int read(long from, int length) throws IOException {
        if (problemIn(from, from + length) != null) {
            return readBlocks(from, length);
        }
        try {
            return file.read(memory.asSlice(0, length).asByteBuffer(), from);
        } catch (UnreachableException e) {
            throw e; // no sector is bad
        } catch (IOException _) {
            return readBlocks(from, length);
        }
    }

    /**
     * Reads block by block, as some are unreadable. Known ones are not tried again: a disk may take
     * many seconds to give up.
     */
    private int readBlocks(long from, int maxLength) throws IOException {
        int length = Math.clamp(file.size() - from, 0, maxLength);
        for (int at = 0; at < length; at += blockBytes) {
            if (problemIn(from + at, from + at + blockBytes) != null) {
                memory.asSlice(at, blockBytes).fill(UNREADABLE);
                continue;
            }
            ByteBuffer block = memory.asSlice(at, blockBytes).asByteBuffer();
            try {
                int count = readPatiently(block, from + at);
                if (count < blockBytes) {
                    return at + count;
                }
            } catch (UnreachableException e) {
                throw e;
            } catch (IOException e) {
                memory.asSlice(at, blockBytes).fill(UNREADABLE);
                note(from + at, String.valueOf(e.getMessage()));
            }
        }
        return length;
    }

    /** Tries again, but waits only once: an error may pass, yet a bad disk has many bad blocks. */
    private int readPatiently(ByteBuffer block, long offset) throws IOException {
        try {
            return file.read(block, offset);
        } catch (IOException e) {
            if (hasWaited) {
                throw e;
            }
            hasWaited = true;
            file.awaitEndOfErrors();
            return file.read(block.clear(), offset);
        }
    }

    private void note(long offset, String problem) {
        long end = offset + blockBytes;
        if (!unreadable.isEmpty() && unreadable.getLast().end() == offset) {
            Unreadable before = unreadable.removeLast();
            unreadable.add(new Unreadable(before.start(), end, before.problem()));
        } else {
            unreadable.add(new Unreadable(offset, end, problem));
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
