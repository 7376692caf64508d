package io.sierra.cluster.transport;

import io.sierra.storage.read.OffHeapBytes;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Allocates the buffers, outside the heap, for the large messages that a node receives.
 * Thread-safe.
 *
 * <p>A message is admitted whenever less than the limit is in use. A message of any size therefore
 * gets its turn, and the limit is exceeded by at most one message.
 */
final class ReceiveBufferLimiter {
    private final long limitBytes;
    private final AtomicLong usedBytes = new AtomicLong();

    ReceiveBufferLimiter(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** Returns a buffer that counts until it is closed, or null at the limit. Never waits. */
    @Nullable OffHeapBytes tryAllocate(int lengthBytes) {
        if (usedBytes.getAndUpdate(used -> used < limitBytes ? used + lengthBytes : used)
                >= limitBytes) {
            return null;
        }
        return new OffHeapBytes(lengthBytes, () -> usedBytes.addAndGet(-lengthBytes));
    }
}
