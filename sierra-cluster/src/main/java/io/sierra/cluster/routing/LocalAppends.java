package io.sierra.cluster.routing;

import io.sierra.cluster.internal.LegacyAppends;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import org.jspecify.annotations.Nullable;

/** Takes appends for the partitions of this node itself. */
@FunctionalInterface
public interface LocalAppends {
    /**
     * Hands an append to its partition, which refuses it with {@link Failure.NoLeader} if another
     * node leads. Any thread; never blocks.
     *
     * @return null if it was accepted and its sink will be told, exactly once; otherwise why it was
     *     refused, and the sink will not be told
     */
    @Nullable Failure offer(AppendRequest request);

    /**
     * @deprecated Use {@link #offer(AppendRequest)}.
     */
    @Deprecated
    default @Nullable Failure offer(io.sierra.cluster.AppendRequest request) {
        return offer(LegacyAppends.toCurrent(request));
    }
}
