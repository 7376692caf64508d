package io.sierra.storage.clone;

import io.sierra.storage.io.DeviceFile;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;

/**
 * Writes a new file sequentially, in large blocks and with direct I/O where possible. Filling the
 * page cache would take longer than the write itself. Not thread-safe.
 */
public final class ReceivedFileWriter implements AutoCloseable {
    /** Bounds how long one write delays the syncs of other users of the disk. */
    private static final int BUFFER_BYTES = 1 << 20;

    private final DeviceFile file;
    private final Arena arena = Arena.ofShared();
    private final ByteBuffer buffer;
    private long writtenBytes;

    ReceivedFileWriter(DeviceFile file, long lengthBytes) {
        this.file = file;
        this.buffer =
                arena.allocate(
                                aligned(Math.clamp(lengthBytes, 1, BUFFER_BYTES)),
                                file.alignmentBytes())
                        .asByteBuffer();
    }

    public void append(ByteBuffer bytes) throws IOException {
        while (bytes.hasRemaining()) {
            if (!buffer.hasRemaining()) {
                file.write(buffer.flip(), writtenBytes);
                writtenBytes += buffer.clear().capacity();
            }
            int length = Math.min(bytes.remaining(), buffer.remaining());
            buffer.put(bytes.slice(bytes.position(), length));
            bytes.position(bytes.position() + length);
        }
    }

    /** Writes the remainder, and makes the contents durable. */
    public void finish() throws IOException {
        int remainder = buffer.position();
        file.write(buffer.limit(aligned(remainder)).position(0), writtenBytes);
        file.setSize(writtenBytes + remainder);
        file.sync();
    }

    private int aligned(int lengthBytes) {
        return Math.ceilDiv(lengthBytes, file.alignmentBytes()) * file.alignmentBytes();
    }

    @Override
    public void close() throws IOException {
        try (arena) {
            file.close();
        }
    }
}
