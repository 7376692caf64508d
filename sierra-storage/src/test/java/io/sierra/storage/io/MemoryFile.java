package io.sierra.storage.io;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.NonWritableChannelException;

/** An open file of a {@link MemoryDevice}; many may share an image. */
public final class MemoryFile implements DeviceFile {
    /** Part of the message of a sync that fails because one through another handle did. */
    public static final String TOLD_LATE = "a sync through another handle has failed";

    private final MemoryDevice device;
    private final String name;
    private final MemoryFileImage image;
    private final boolean writable;
    private volatile boolean closed;

    /** Failed syncs of the file that this handle has reported. */
    private int toldFailures;

    MemoryFile(MemoryDevice device, String name, MemoryFileImage image, boolean writable) {
        this.device = device;
        this.name = name;
        this.image = image;
        this.writable = writable;
        this.toldFailures = image.failedSyncs();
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

    /** Fails once after a failed sync through another handle too, as Linux does since 4.13. */
    @Override
    public void sync() throws IOException {
        requireOpen();
        image.sync();
        if (toldFailures != image.failedSyncs()) {
            toldFailures = image.failedSyncs();
            throw new IOException(name + ": " + TOLD_LATE);
        }
        // After a power loss in between, the next start has seen the earlier bytes.
        device.requirePower();
    }

    /** Fails a sync: the system takes its data for written. */
    void failSync() {
        image.forget();
        toldFailures = image.failedSyncs();
    }

    @Override
    public boolean isInPlace() {
        return device.leadsTo(name, image);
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
