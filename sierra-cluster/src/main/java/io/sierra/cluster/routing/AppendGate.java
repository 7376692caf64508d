package io.sierra.cluster.routing;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import org.jspecify.annotations.Nullable;

/** Keeps an append from reaching nodes whose release does not support it. */
@FunctionalInterface
public interface AppendGate {
    /**
     * Checks an append before each attempt, on both the client's node and the leader, since either
     * may run an older release. Thread-safe; never blocks.
     *
     * @param leader index of the destination node
     * @return null to proceed, {@link Failure.NoLeader} to retry later, or else the rejection
     */
    @Nullable Failure refusalOf(AppendRequest request, int partitionId, int leader);
}
