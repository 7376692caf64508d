package io.sierra.storage.read;

import io.sierra.storage.io.MappedPageGuard;
import io.sierra.storage.io.MappingCache;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/** A slice of a mapped file, which keeps the file's lease until it is closed. */
record MappedBytes(MappingCache.Lease lease, MemorySegment bytes) implements StoredBytes {
    @Override
    public int lengthBytes() {
        return (int) bytes.byteSize();
    }

    @Override
    public void copy(int offset, ByteBuffer target) throws IOException {
        MappedPageGuard.read(() -> {
            int length = target.remaining();
            lease.pagePreloader().fetch(bytes, offset, length);
            MemorySegment.copy(bytes, offset, MemorySegment.ofBuffer(target), 0, length);
            return null;
        });
        target.position(target.limit());
    }

    @Override
    public void close() {
        lease.close();
    }
}
