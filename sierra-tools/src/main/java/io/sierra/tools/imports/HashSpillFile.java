package io.sierra.tools.imports;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import org.agrona.collections.LongLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A temporary file for the hashes and versions that {@link LineConflictDetector} cannot keep in
 * memory while it checks an import file. Rereading them is much faster than parsing that file
 * again. A write failure is tolerated, because an import must also work without temporary space.
 */
final class HashSpillFile implements AutoCloseable {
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
