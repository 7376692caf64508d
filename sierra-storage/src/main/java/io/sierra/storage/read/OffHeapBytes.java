package io.sierra.storage.read;

import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A buffer outside the heap, which is freed when it is closed rather than by the collector. It does
 * not count toward the JVM's limit on direct buffers, which connections may have exhausted.
 */
public final class OffHeapBytes implements StoredBytes {
    private final Arena arena;
    private final ByteBuffer bytes;
    private final Runnable onFreed;
    private final AtomicBoolean isFreed = new AtomicBoolean();

    @SuppressWarnings("MustBeClosedChecker") // close() closes the arena
    public OffHeapBytes(int lengthBytes, Runnable onFreed) {
        this.arena = Arena.ofShared();
        this.bytes = arena.allocate(lengthBytes).asByteBuffer();
        this.onFreed = onFreed;
    }

    /** Returns a new little-endian view of all bytes, which is valid until {@link #close}. */
    public ByteBuffer buffer() {
        return bytes.duplicate().order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Returns a copy on the heap. */
    public byte[] toArray() {
        byte[] copy = new byte[lengthBytes()];
        bytes.get(0, copy);
        return copy;
    }

    @Override
    public int lengthBytes() {
        return bytes.capacity();
    }

    @Override
    public void copy(int offset, ByteBuffer target) {
        target.put(bytes.slice(offset, target.remaining()));
    }

    @Override
    public void close() {
        if (!isFreed.getAndSet(true)) {
            arena.close();
            onFreed.run();
        }
    }
}
