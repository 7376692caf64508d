package io.sierra.cluster.node;

import io.sierra.protocol.reply.Failure;
import io.sierra.storage.agent.AppendRequest;
import io.sierra.storage.deadline.DeadlineService;
import org.jspecify.annotations.Nullable;

/**
 * The part of a node that accepts appends and commits them, on the local writer threads or through
 * replication in a cluster. Thread-safe.
 */
public interface WritePath extends AutoCloseable {

    /** See {@link io.sierra.cluster.Node#offer}. */
    @Nullable Failure offer(AppendRequest request);

    int queuedAppendCount(int bucketId);

    /** Returns the service whose deadlines the writer threads fire. */
    DeadlineService deadlineService();

    /** Completes all accepted requests, after which the store may be closed. */
    @Override
    void close();
}
