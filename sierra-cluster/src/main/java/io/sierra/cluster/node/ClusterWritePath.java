package io.sierra.cluster.node;

import io.sierra.cluster.routing.AppendRouter;
import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.deadline.DeadlineService;
import io.sierra.storage.engine.StoreEngine;
import io.sierra.storage.write.BackPressureCounts.Cause;
import org.jspecify.annotations.Nullable;

/**
 * The write path of a cluster node. It hands each append to the {@link AppendRouter}, which sends
 * it to the partition's leader, on this node or another. Thread-safe.
 */
record ClusterWritePath(StoreEngine store, ClusterComponents components) implements WritePath {
    @Override
    public @Nullable Failure offer(AppendRequest request) {
        int partitionId = store.partitioning().partitionOf(request.partitionKey());
        if (components.manager.membershipView().fence() != null) {
            return new Failure.NoLeader(partitionId);
        }
        if (components.awaitsReplicas(partitionId)) {
            return new Failure.AwaitingReplicas(partitionId);
        }
        Failure failure = components.router.offer(request);
        if (failure instanceof Failure.MailboxFull(int bucketId)) {
            store.buckets().get(bucketId).backPressureCounts().increment(Cause.ROUTER_QUEUE);
        }
        return failure;
    }

    @Override
    public int queuedAppendCount(int bucketId) {
        return components.replicas.queuedAppendCount(bucketId);
    }

    @Override
    public DeadlineService deadlineService() {
        return components.deadlines;
    }

    @Override
    public void close() {
        components.close();
    }
}
