package io.sierra.cluster;

import io.sierra.protocol.reply.Failure;
import org.jspecify.annotations.Nullable;

/** Callback that receives the result of {@link Node#readIndex}. */
@FunctionalInterface
public interface LatestEnd {
    /**
     * Called once, on any thread.
     *
     * @param end exclusive end of the sequences that were committed on any node at the time of the
     *     request; local readers can see up to this end
     * @param failure why the end could not be determined; null on success
     */
    void found(long end, @Nullable Failure failure);
}
