package io.sierra.storage.io;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/**
 * The base class of read-only views that present a packed or compressed segment file with its
 * original contents and offsets. A subclass restores the contents in {@link #read}.
 */
abstract class CompactedFileView implements DeviceFile {
    /** The physical file. */
    final DeviceFile file;

    CompactedFileView(DeviceFile file) {
        this.file = file;
    }

    @Override
    public String name() {
        return file.name();
    }

    @Override
    public boolean isPacked() {
        return true;
    }

    /** Maps the physical file, not the restored contents. */
    @Override
    public MemorySegment mapAll(Arena arena) throws IOException {
        return file.mapAll(arena);
    }

    /** Returns a copy of the restored range, instead of a mapping. */
    @Override
    public MemorySegment map(long fileOffset, long lengthBytes, Arena arena) throws IOException {
        MemorySegment copy = arena.allocate(lengthBytes);
        if (read(copy.asByteBuffer(), fileOffset) < lengthBytes) {
            throw new IOException(name() + " ends before " + (fileOffset + lengthBytes));
        }
        return copy;
    }

    @Override
    public void write(ByteBuffer source, long fileOffset) throws IOException {
        throw readOnly();
    }

    @Override
    public void setSize(long sizeBytes) throws IOException {
        throw readOnly();
    }

    private IOException readOnly() {
        return new IOException(name() + " is compacted and cannot be modified");
    }

    @Override
    public void backOffBeforeRetry() {
        file.backOffBeforeRetry();
    }

    @Override
    public void sync() throws IOException {
        file.sync();
    }

    @Override
    public boolean isStillAtPath() {
        return file.isStillAtPath();
    }
}
