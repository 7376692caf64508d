package io.sierra.cluster.routing;

import io.sierra.cluster.Node;
import io.sierra.protocol.reply.Failure;
import org.jspecify.annotations.Nullable;

/**
 * Receives the result of {@link Node#readIndex}: the position up to which a partition was committed
 * when the request was made. Reading up to that position is linearizable, as with Raft's ReadIndex.
 */
@FunctionalInterface
public interface ReadIndexCallback {
    /**
     * Called once, on any thread.
     *
     * @param end exclusive end of the sequences that were committed on any node at the time of the
     *     request; local readers can see up to this end
     * @param failure why the end could not be determined; null on success
     */
    void onResult(long end, @Nullable Failure failure);
}
