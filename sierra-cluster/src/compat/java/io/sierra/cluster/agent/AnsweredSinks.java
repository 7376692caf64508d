package io.sierra.cluster.agent;

import io.sierra.cluster.AppendRequest;
import io.sierra.cluster.internal.LegacyAppendAdapter;
import io.sierra.protocol.reply.AppendResult;

/**
 * @deprecated Use {@link io.sierra.storage.agent.AnsweredSinks}.
 */
@Deprecated
public final class AnsweredSinks {
    private final io.sierra.storage.agent.AnsweredSinks sinks =
            new io.sierra.storage.agent.AnsweredSinks();

    public void answer(AppendRequest request, AppendResult result) {
        sinks.answer(LegacyAppendAdapter.toCurrent(request), result);
    }

    public void flush() {
        sinks.flush();
    }
}
