package io.sierra.server.commands;

import io.sierra.consumers.monitoring.FeedConsumerStatus;
import io.sierra.server.connection.AsyncEncodedReply;
import io.sierra.server.connection.ClientConnection;
import io.sierra.server.connection.CommandDescriptor;
import io.sierra.server.connection.CompletionQueue;
import io.sierra.server.info.ServerMetrics;
import io.sierra.server.resp.RespWriter;

/**
 * Base class for the pending reply to a blocking read (long poll). A subscription thread encodes
 * the reply and hands it to the connection's event loop.
 */
public abstract class LongPollReply extends AsyncEncodedReply {
    private final ServerMetrics metrics;
    private Runnable onAnswered = () -> {};

    /**
     * Creates the reply.
     *
     * @param mayBlock true if the command has a timeout, which keeps it out of the slow log
     */
    protected LongPollReply(
            ClientConnection connection,
            ServerMetrics metrics,
            CommandDescriptor command,
            boolean mayBlock) {
        super(connection, command, /* isTimed= */ !mayBlock);
        this.metrics = metrics;
    }

    /** Describes a connection for monitoring. */
    public static FeedConsumerStatus.Origin originOf(ClientConnection connection) {
        return new FeedConsumerStatus.Origin(
                connection.session().id(),
                ClientConnection.formatAddress(connection.remoteAddress()),
                connection.permissions().userName());
    }

    /** Sets the action that the event loop runs when the result has arrived. */
    public final void setCompletionAction(Runnable action) {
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
        completions.enqueue(this);
        completions.flush();
    }

    @Override
    protected void onDone() {
        onAnswered.run();
        connection().onReplyEncoded(this);
    }

    @Override
    protected final void writeNothing(RespWriter out) {
        out.writeNullArray();
    }
}
