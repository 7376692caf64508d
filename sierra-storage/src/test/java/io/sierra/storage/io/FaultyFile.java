package io.sierra.storage.io;

import io.sierra.storage.io.DiskFaultInjector.Operation;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** An open file of a {@link FaultyDevice}. */
final class FaultyFile implements DeviceFile {
    private final String path;
    private final DeviceFile file;
    private final DiskFaultInjector faults;
    private final int blockBytes;

    FaultyFile(String path, DeviceFile file, DiskFaultInjector faults) {
        this(path, file, faults, /* blockBytes= */ 1);
    }

    FaultyFile(String path, DeviceFile file, DiskFaultInjector faults, int blockBytes) {
        this.blockBytes = blockBytes;
        this.path = path;
        this.file = file;
        this.faults = faults;
    }

    @Override
    public String name() {
        return file.name();
    }

    @Override
    public int alignmentBytes() {
        return blockBytes;
    }

    /** Enforces the alignment that the JDK requires for direct I/O. */
    private void requireWholeBlocks(ByteBuffer buffer, long fileOffset) throws IOException {
        if (blockBytes > 1
                && (fileOffset % blockBytes != 0
                        || buffer.remaining() % blockBytes != 0
                        || buffer.alignmentOffset(buffer.position(), blockBytes) != 0)) {
            throw new IOException(
                    "%s: %s at %d is not of whole blocks of %d bytes"
                            .formatted(name(), buffer, fileOffset, blockBytes));
        }
    }

    @Override
    public long size() throws IOException {
        faults.before(Operation.SIZE, path);
        return file.size();
    }

    @Override
    public void setSize(long sizeBytes) throws IOException {
        faults.before(Operation.SET_SIZE, path);
        file.setSize(sizeBytes);
    }

    @Override
    public void write(ByteBuffer source, long fileOffset) throws IOException {
        faults.before(Operation.WRITE, path);
        requireWholeBlocks(source, fileOffset);
        int bytes = source.remaining();
        int allowed = faults.allowedBytes(bytes);
        if (allowed == bytes) {
            file.write(source, fileOffset);
            return;
        }
        file.write(source.slice(source.position(), allowed), fileOffset);
        String reason =
                faults.usableBytes() == 0 ? "No space left on device" : "Input/output error";
        throw new IOException(
                name() + ": cannot write at " + (fileOffset + allowed) + ": " + reason);
    }

    @Override
    public int read(ByteBuffer target, long fileOffset) throws IOException {
        faults.before(Operation.READ, path);
        requireWholeBlocks(target, fileOffset);
        faults.requireReadable(file, path, fileOffset, target.remaining());
        return file.read(target, fileOffset);
    }

    @Override
    public void backOffBeforeRetry() {
        faults.endTransientErrors();
    }

    @Override
    public void sync() throws IOException {
        try {
            faults.before(Operation.SYNC, path);
        } catch (IOException e) {
            boolean isLost = faults.isRunning() && !faults.isReadOnly(); // else flushed later
            if (isLost && file instanceof MemoryFile memory) memory.failSync();
            throw e;
        }
        file.sync();
    }

    @Override
    public boolean isStillAtPath() {
        return file.isStillAtPath();
    }

    @Override
    public MemorySegment map(long fileOffset, long lengthBytes, Arena arena) throws IOException {
        faults.before(Operation.MAP, path);
        return faults.isMappingReadable(path)
                ? file.map(fileOffset, lengthBytes, arena)
                : unreadable(lengthBytes);
    }

    @Override
    public MemorySegment mapAll(Arena arena) throws IOException {
        faults.before(Operation.MAP, path);
        return faults.isMappingReadable(path) ? file.mapAll(arena) : unreadable(file.size());
    }

    @Override
    public @Nullable ExtentTable extentTableOf(MemorySegment mapped) {
        return mapped.scope().isAlive() ? file.extentTableOf(mapped) : null;
    }

    /** Returns a closed memory segment, so that every access throws. */
    private static MemorySegment unreadable(long lengthBytes) {
        try (Arena closed = Arena.ofShared()) {
            return closed.allocate(lengthBytes);
        }
    }

    @Override
    public void close() throws IOException {
        file.close();
    }

    @Override
    public @Nullable CompressedSegment compressedSegment() {
        return file.compressedSegment();
    }

    @Override
    public boolean isPacked() {
        return file.isPacked();
    }

    @Override
    public DeviceFile physicalFile() {
        return new FaultyFile(path, file.physicalFile(), faults, blockBytes);
    }
}
