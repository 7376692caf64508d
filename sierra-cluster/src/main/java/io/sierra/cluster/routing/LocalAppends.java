package io.sierra.cluster.routing;

import io.sierra.cluster.internal.LegacyAppendAdapter;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import org.jspecify.annotations.Nullable;

/** Accepts appends for the local replicas. */
@FunctionalInterface
public interface LocalAppends {
    /**
     * Submits an append to the local replica, which fails it with {@link Failure.NoLeader} if
     * another node leads. Thread-safe; never blocks.
     *
     * @return null if accepted, in which case the sink is called exactly once; else the rejection
     */
    @Nullable Failure offer(AppendRequest request);

    /**
     * @deprecated Use {@link #offer(AppendRequest)}.
     */
    @Deprecated
    default @Nullable Failure offer(io.sierra.cluster.AppendRequest request) {
        return offer(LegacyAppendAdapter.toCurrent(request));
    }
}
