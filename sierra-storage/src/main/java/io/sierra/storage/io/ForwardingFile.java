package io.sierra.storage.io;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The base class of wrappers around an open file ({@link DeviceFile}) that have the same contents
 * and format as the wrapped file.
 */
public abstract class ForwardingFile implements DeviceFile {
    protected final DeviceFile file;

    protected ForwardingFile(DeviceFile file) {
        this.file = file;
    }

    /** Not forwarded, because access to the physical file would then bypass the view. */
    @Override
    public abstract DeviceFile physicalFile();

    @Override
    public String name() {
        return file.name();
    }

    @Override
    public int alignmentBytes() {
        return file.alignmentBytes();
    }

    @Override
    public long size() throws IOException {
        return file.size();
    }

    @Override
    public void setSize(long sizeBytes) throws IOException {
        file.setSize(sizeBytes);
    }

    @Override
    public boolean reserve(long fileOffset, long lengthBytes) throws IOException {
        return file.reserve(fileOffset, lengthBytes);
    }

    @Override
    public void write(ByteBuffer source, long fileOffset) throws IOException {
        file.write(source, fileOffset);
    }

    @Override
    public int read(ByteBuffer target, long fileOffset) throws IOException {
        return file.read(target, fileOffset);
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

    @Override
    public MemorySegment map(long fileOffset, long lengthBytes, Arena arena) throws IOException {
        return file.map(fileOffset, lengthBytes, arena);
    }

    @Override
    public MemorySegment mapAll(Arena arena) throws IOException {
        return file.mapAll(arena);
    }

    @Override
    public @Nullable ExtentTable extentTableOf(MemorySegment mapped) {
        return file.extentTableOf(mapped);
    }

    @Override
    public @Nullable CompressedSegment compressedSegment() {
        return file.compressedSegment();
    }

    @Override
    public boolean hadDecompressionErrors() {
        return file.hadDecompressionErrors();
    }

    @Override
    public boolean isPacked() {
        return file.isPacked();
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
