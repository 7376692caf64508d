package io.sierra.cluster.routing;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import org.jspecify.annotations.Nullable;

/** Keeps appends from leaders and replicas whose release does not understand them. */
@FunctionalInterface
public interface AppendGate {
    /**
     * Asked before each attempt, at the node of the client and at the leader: either may be of an
     * older release. Any thread; never blocks.
     *
     * @param leader index of the node that the append goes to
     * @return null if it may go there, {@link Failure.NoLeader} if it has to wait, or the refusal
     */
    @Nullable Failure refusalOf(AppendRequest request, int partitionId, int leader);
}
