package io.sierra.cluster.replica;

import io.sierra.protocol.reply.AppendResult;
import io.sierra.storage.agent.AppendRequest;

/** Receives the result of each append exactly once, on the bucket thread that processed it. */
@FunctionalInterface
interface AppendResultHandler {
    void complete(AppendRequest request, AppendResult result);
}
