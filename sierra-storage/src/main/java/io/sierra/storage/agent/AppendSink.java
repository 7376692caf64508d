package io.sierra.storage.agent;

import io.sierra.protocol.reply.AppendResult;

/** Receives append results from any bucket thread. Implementations must not block or throw. */
public interface AppendSink {

    /** Receives the result of a request. Called exactly once for each accepted request. */
    void onCompleted(AppendRequest request, AppendResult result);

    /** Called after the last result of a batch, so that the sink can wake waiting callers. */
    void flush();
}
