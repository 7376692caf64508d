package io.sierra.cluster;

import io.sierra.protocol.reply.AppendResult;

/**
 * @deprecated Use {@link io.sierra.storage.agent.AppendSink}.
 */
@Deprecated
public interface AppendSink {
    /** Receives the result of a request; called exactly once for each accepted request. */
    void completed(AppendRequest request, AppendResult result);

    /** Called after the last result of a batch. */
    void flush();
}
