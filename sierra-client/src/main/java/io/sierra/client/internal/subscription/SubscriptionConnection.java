package io.sierra.client.internal.subscription;

import io.sierra.client.RefusedException;
import io.sierra.client.internal.connection.RetryingCommandSender;
import io.sierra.client.internal.history.CheckpointDivergenceCheck;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.util.List;

/**
 * A subscription's connection to one server node, together with the partitions and event names to
 * read there, and the cursor that receives the events.
 *
 * @param partitions the partitions to read
 * @param names the event names to read; empty for all
 * @param history words the exception for a divergence that the server reports
 */
record SubscriptionConnection(
        RespConnection server,
        List<Integer> partitions,
        SubscriptionCursor cursor,
        List<String> names,
        CheckpointDivergenceCheck history,
        GapHandler gaps) {
    /** The longest time that a healthy node stays silent. */
    static final int HEARTBEAT_MILLIS = 500;

    /** How often an idle subscription reports that it is still caught up. */
    static final long CAUGHT_UP_NANOS = 1_000_000_000;

    void send(List<Object> words) throws IOException {
        server.write(words);
        server.flush();
    }

    RespValue requireSuccess(RespValue reply) throws IOException {
        if (reply instanceof RespValue.Failed error) {
            fail(error.message());
        }
        return reply;
    }

    /** Ends the subscription if the error is permanent, and otherwise causes a failover. */
    void fail(String error) throws IOException {
        if (error.startsWith("DIVERGED")) {
            throw history.rejected(error);
        }
        if (GapPolicy.isGap(error)) {
            gaps.onGap(error);
        } else if (RetryingCommandSender.isPermanent(error)) {
            throw new RefusedException(error);
        }
        throw new IOException(error);
    }
}
