package io.sierra.cluster.replica;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.agent.AppendRequest;

/**
 * Receives the result of each append to a local replica exactly once, on the writer thread that
 * processed the append.
 */
@FunctionalInterface
interface AppendResultHandler {
    void complete(AppendRequest request, AppendResult result);
}
