package io.sierra.cluster.routing;

import io.sierra.protocol.reply.Failure;
import org.jspecify.annotations.Nullable;

/**
 * The memory budget of the appends that other nodes forward to this node. It never waits, so nodes
 * that forward to each other cannot deadlock. Thread-safe.
 */
public interface AppendMemory {
    AppendMemory UNLIMITED =
            new AppendMemory() {
                @Override
                public @Nullable Failure tryReserve(long lengthBytes) {
                    return null;
                }

                @Override
                public void release(long lengthBytes) {}
            };

    /** Reserves the memory of one append; returns null, or else the rejection of the append. */
    @Nullable Failure tryReserve(long lengthBytes);

    /** Releases the memory of one append. */
    void release(long lengthBytes);
}
