package io.sierra.server.commands.internal;

import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.CompletionQueue;
import io.sierra.server.connection.EncodedReply;
import io.sierra.server.connection.KnownCommand;
import io.sierra.server.info.ServerMetrics;
import io.sierra.server.internal.PollerStatus;
import io.sierra.server.resp.RespWriter;

/** The pending reply to a blocking read, which a subscription thread encodes. */
public abstract class PollReply extends EncodedReply {
    private final ServerMetrics metrics;
    private Runnable onAnswered = () -> {};

    /**
     * Creates the reply.
     *
     * @param mayBlock true if the command has a timeout, which keeps it out of the slow log
     */
    protected PollReply(
            ClientConnection connection,
            ServerMetrics metrics,
            KnownCommand command,
            boolean mayBlock) {
        super(connection, command, /* isTimed= */ !mayBlock);
        this.metrics = metrics;
    }

    /** Describes a connection for monitoring. */
    public static PollerStatus.Origin originOf(ClientConnection connection) {
        return new PollerStatus.Origin(
                connection.session().id(),
                ClientConnection.textOf(connection.remoteAddress()),
                connection.access().userName());
    }

    /** Sets the action that the event loop runs when the result has arrived. */
    public final void whenAnswered(Runnable action) {
        onAnswered = action;
    }

    /** A poll can block for a long time, so pushes must not wait for it. */
    @Override
    protected final boolean mayBeOvertaken() {
        return true;
    }

    protected final void setBlocked(boolean isBlocked) {
        metrics.setBlocked(connection().session().id(), isBlocked);
    }

    /** Hands the result or the error to the event loop. */
    protected final void report() {
        setBlocked(false);
        CompletionQueue completions = connection().completions();
        completions.completed(this);
        completions.flush();
    }

    @Override
    protected void onDone() {
        onAnswered.run();
        connection().onEncoded(this);
    }

    @Override
    protected final void writeNothing(RespWriter out) {
        out.nullArray();
    }
}
