package io.sierra.storage.read;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * An event's metadata or payload, retained until closed so that a large value can be copied in
 * chunks. For one thread at a time; any thread may close it.
 */
public interface StoredBytes extends AutoCloseable {
    int lengthBytes();

    /** Returns the heap memory that the bytes occupy, which is 0 if they are read from a file. */
    default int heapBytes() {
        return 0;
    }

    /** Fills {@code target} with the bytes from {@code offset} on; throws on a disk read error. */
    void copy(int offset, ByteBuffer target) throws IOException;

    /** Releases the bytes. Idempotent. */
    @Override
    void close();

    /** Wraps bytes that are already on the heap. */
    static StoredBytes of(byte[] bytes) {
        return new StoredBytes() {
            @Override
            public int lengthBytes() {
                return bytes.length;
            }

            @Override
            public int heapBytes() {
                return bytes.length;
            }

            @Override
            public void copy(int offset, ByteBuffer target) {
                target.put(bytes, offset, target.remaining());
            }

            @Override
            public void close() {}
        };
    }
}
