package io.sierra.server.connection;

import io.sierra.protocol.reply.Failure;
import org.jspecify.annotations.Nullable;

/**
 * Delivers the leader's read index to the read that is waiting for it.
 *
 * @param end the exclusive end of the partition's committed events
 * @param failure the reason why the leader could not be asked, or null
 */
record ReadIndexCompletion(PendingRead read, long end, @Nullable Failure failure)
        implements Completion {
    @Override
    public void onEventLoop() {
        read.release(end, failure);
        connection().onReadReleased();
    }

    @Override
    public int heldBytes() {
        return 0;
    }

    @Override
    public ClientConnection connection() {
        return read.connection();
    }
}
