package io.sierra.server.cli.transfer.internal.imports;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.agrona.collections.LongLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The hashes and versions of {@link LineConflicts} in a temporary file, which is much faster to
 * read again than the import file. An import must also work without temporary space.
 */
final class SpilledHashes implements AutoCloseable {
    private final ByteBuffer buffer = ByteBuffer.allocate(1 << 16);
    private @Nullable TempFile file;
    private boolean hasFailed;

    void add(long hash, long version) {
        if (!buffer.putLong(hash).putLong(version).hasRemaining()) {
            flush();
        }
    }

    private void flush() {
        try {
            if (!hasFailed && buffer.position() > 0) {
                file = file == null ? new TempFile() : file;
                file.output().write(buffer.array(), 0, buffer.position());
            }
        } catch (IOException _) {
            hasFailed = true;
        }
        buffer.clear();
    }

    /** Reads all entries in their order. Returns false if the entries could not be written. */
    boolean replay(LongLongConsumer consumer) throws IOException {
        flush();
        if (hasFailed || file == null) {
            return false;
        }
        InputStream in = file.input();
        int length;
        while ((length = in.readNBytes(buffer.array(), 0, buffer.capacity())) > 0) {
            for (int i = 0; i < length; i += 2 * Long.BYTES) {
                consumer.accept(buffer.getLong(i), buffer.getLong(i + Long.BYTES));
            }
        }
        return true;
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
        }
    }
}
