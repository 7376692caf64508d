package io.sierra.storage.io;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** An open file of a {@link Device}. Thread-safe, except that writes must not be concurrent. */
public interface DeviceFile extends AutoCloseable {

    /** Returns the full name of the file, for use in messages. */
    String name();

    /**
     * Returns the required alignment of I/O offsets, lengths and buffer addresses: 1, or for direct
     * I/O a power of two up to {@link Device#MAX_BLOCK_BYTES}.
     */
    default int alignmentBytes() {
        return 1;
    }

    long size() throws IOException;

    /** Truncates the file, or extends it with zeros, which may be sparse. */
    void setSize(long sizeBytes) throws IOException;

    /**
     * Extends the file with zeros that have disk space, but are not written. Returns false if the
     * disk is full, or the platform does not support the operation.
     */
    default boolean reserve(long fileOffset, long lengthBytes) throws IOException {
        return false;
    }

    /**
     * Writes all remaining bytes of {@code source}, advancing its position to its limit.
     *
     * @throws IOException if the write is incomplete; the affected range is then undefined
     */
    void write(ByteBuffer source, long fileOffset) throws IOException;

    /** Reads until {@code target} is full or the file ends; returns the number of bytes read. */
    int read(ByteBuffer target, long fileOffset) throws IOException;

    /** Waits before a read is retried, to outlast a path failover or a controller restart. */
    default void backOffBeforeRetry() {}

    /**
     * Makes all earlier writes of any thread durable. After a failure, the state of all writes
     * since the last successful sync is unknown, even if a retry succeeds.
     */
    void sync() throws IOException;

    /**
     * Returns false if the file is known to have been deleted, replaced or unmounted, so that the
     * next startup would not find what is written to it.
     */
    default boolean isStillAtPath() {
        return true;
    }

    /**
     * Maps a range read-only. The mapping reflects later writes, and stays valid until {@code
     * arena} is closed, even after {@link #close}.
     *
     * @throws IOException if the range extends beyond the end of the file
     */
    MemorySegment map(long fileOffset, long lengthBytes, Arena arena) throws IOException;

    /**
     * Maps the whole file as stored. Use {@link #extentTableOf} to locate data in a packed file.
     */
    default MemorySegment mapAll(Arena arena) throws IOException {
        return map(0, size(), arena);
    }

    /** Returns the extent table for the result of {@link #mapAll}; null if not packed. */
    default @Nullable ExtentTable extentTableOf(MemorySegment mapped) {
        return null;
    }

    /** Returns the state for reading the result of {@link #mapAll}; null if not compressed. */
    default @Nullable CompressedSegment compressedSegment() {
        return null;
    }

    /** Returns true if an earlier read has replaced bytes that it could not decompress. */
    default boolean hadDecompressionErrors() {
        return false;
    }

    /** Returns true if this is a {@link PackedSegmentFile}, or a view of a compressed segment. */
    default boolean isPacked() {
        return false;
    }

    /** Returns a packed file's physical file, which is closed with it; otherwise this file. */
    default DeviceFile physicalFile() {
        return this;
    }

    @Override
    void close() throws IOException;
}
