package io.sierra.storage.io;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** An open file of a {@link Device}. May be used from any thread; writers do not overlap. */
public interface DeviceFile extends AutoCloseable {

    /** Name of the file for people: messages carry it. */
    String name();

    /**
     * Offsets, lengths and addresses of reads and writes must be multiples of this power of two. It
     * is 1 but for files that are used past the system's cache, and never more than {@link
     * Device#MAX_BLOCK_BYTES}.
     */
    default int blockBytes() {
        return 1;
    }

    /** Length in bytes. */
    long size() throws IOException;

    /** Cuts the file, or extends it with zeros that need not occupy space yet. */
    void setSize(long sizeBytes) throws IOException;

    /**
     * Writes all that remains in {@code source} and moves its position to its limit.
     *
     * @throws IOException if not all was written; the written part is then undefined
     */
    void write(ByteBuffer source, long fileOffset) throws IOException;

    /**
     * Reads until {@code target} is full or the file ends.
     *
     * @return bytes read, 0 at the end of the file
     */
    int read(ByteBuffer target, long fileOffset) throws IOException;

    /**
     * Waits as long as errors of such a device often last, before a failed read is tried again: a
     * path to a disk may fail over, a controller may restart.
     */
    default void awaitEndOfErrors() {}

    /**
     * Makes all writes before this call durable, from whatever thread. After a failure the state of
     * all writes since the last success is unknown, and trying again proves nothing.
     */
    void sync() throws IOException;

    /**
     * Whether its name still leads to it, or the disk does not say. If not, it was deleted,
     * replaced or unmounted, and the next start will not find what is written to it.
     */
    default boolean isInPlace() {
        return true;
    }

    /**
     * A read-only view of bytes that the file already has. It sees later writes, lives as long as
     * {@code arena} and outlives this file's {@link #close}.
     *
     * @throws IOException if the file does not have these bytes
     */
    MemorySegment map(long fileOffset, long lengthBytes, Arena arena) throws IOException;

    /**
     * Maps all of the file, as {@link #map}. {@link #piecesIn} says what is where if it is packed.
     */
    default MemorySegment mapAll(Arena arena) throws IOException {
        return map(0, size(), arena);
    }

    /**
     * Places of the file's pieces in what {@link #mapAll} has returned; null if the file is not
     * {@linkplain PackedFile packed}, so that each byte is at its offset.
     */
    default @Nullable PackedTable piecesIn(MemorySegment mapped) {
        return null;
    }

    /** Whether it is a {@link PackedFile}. */
    default boolean isPacked() {
        return false;
    }

    /** The bytes as the disk has them: without the zeros if the file is packed. Closed with it. */
    default DeviceFile stored() {
        return this;
    }

    @Override
    void close() throws IOException;
}
