package io.sierra.storage.io;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.NonWritableChannelException;

/** An open file handle of a {@link MemoryDevice}. Several handles may share one image. */
public final class MemoryFile implements DeviceFile {
    /** Message fragment for a sync that fails because a sync through another handle failed. */
    public static final String TOLD_LATE = "a sync through another handle has failed";

    private final MemoryDevice device;
    private final String name;
    private final MemoryFileImage image;
    private final boolean writable;
    private volatile boolean closed;

    /** Number of the file's failed syncs that this handle has already reported. */
    private int reportedFailures;

    MemoryFile(MemoryDevice device, String name, MemoryFileImage image, boolean writable) {
        this.device = device;
        this.name = name;
        this.image = image;
        this.writable = writable;
        this.reportedFailures = image.failedSyncs();
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public long size() throws IOException {
        requireOpen();
        return image.size();
    }

    @Override
    public void setSize(long sizeBytes) throws IOException {
        requireWritable();
        image.setSize(sizeBytes);
    }

    @Override
    public void write(ByteBuffer source, long fileOffset) throws IOException {
        requireWritable();
        if (!image.write(source, fileOffset)) {
            throw new IOException(name + ": cannot write: No space left on device");
        }
    }

    @Override
    public int read(ByteBuffer target, long fileOffset) throws IOException {
        requireOpen();
        return image.read(target, fileOffset);
    }

    /** Syncs the file. As on Linux, it fails once after another handle's sync has failed. */
    @Override
    public void sync() throws IOException {
        requireOpen();
        image.sync();
        if (reportedFailures != image.failedSyncs()) {
            reportedFailures = image.failedSyncs();
            throw new IOException(name + ": " + TOLD_LATE);
        }
        // If the power failed during the sync, the surviving disk may lack the data.
        device.requirePower();
    }

    /** Simulates a failed sync, after which the OS treats the dirty pages as clean. */
    void failSync() {
        image.failSync();
        reportedFailures = image.failedSyncs();
    }

    @Override
    public boolean isStillAtPath() {
        return device.refersTo(name, image);
    }

    @Override
    public MemorySegment map(long fileOffset, long lengthBytes, Arena arena) throws IOException {
        requireOpen();
        return image.map(name, fileOffset, lengthBytes, arena);
    }

    @Override
    public void close() {
        closed = true;
    }

    private void requireWritable() throws IOException {
        requireOpen();
        if (!writable) throw new NonWritableChannelException();
    }

    private void requireOpen() throws IOException {
        device.requirePower();
        if (closed) throw new ClosedChannelException();
    }
}
