package io.sierra.cluster.routing;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import org.jspecify.annotations.Nullable;

/**
 * Submits an append to this node's replica of the partition, which fails it unless that replica is
 * the leader.
 */
@FunctionalInterface
public interface LocalAppender {
    /**
     * Submits an append to the local replica, which fails it with {@link Failure.NoLeader} if
     * another node leads. Thread-safe; never blocks.
     *
     * @return null if accepted, in which case the sink is called exactly once; else the rejection
     */
    @Nullable Failure offer(AppendRequest request);
}
