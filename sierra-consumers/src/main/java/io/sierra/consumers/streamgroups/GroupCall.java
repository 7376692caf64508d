package io.sierra.consumers.streamgroups;

import io.sierra.server.resp.CommandRejectedException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * One client command in flight, such as XREADGROUP or XACK, on the consumer groups of one stream.
 * The thread that serves these groups calls the methods, which may reject the command by throwing
 * {@link CommandRejectedException}.
 */
public interface GroupCall {
    /** Returns true if planning must see all committed events, which costs a call to the leader. */
    default boolean needsReadBarrier() {
        return true;
    }

    /**
     * Returns the request to store, or null if none is needed. May be called more than once, and
     * must not reject the command merely because this node lags.
     */
    default @Nullable GroupRequest planRequest(CallBatch round) throws IOException {
        return null;
    }

    /** Replies after the request was applied. Returns false if the call must be planned again. */
    default boolean reply(CallBatch round, GroupRequestResult outcome) throws IOException {
        throw new IllegalStateException("answer() requires that plan() returned a request");
    }

    /** Replies to a call that stored no request. The group state includes all earlier commits. */
    void reply(CallBatch round) throws IOException;

    /** Replies with an error. May be called from any thread. */
    void fail(String error);
}
