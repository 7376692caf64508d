package io.sierra.server.connection;

import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import org.jspecify.annotations.Nullable;

/** A placeholder in the reply queue for a reply that another thread encodes. */
public abstract class AsyncEncodedReply implements PendingReply, EventLoopCompletion {
    private final ClientConnection connection;
    private final CommandDescriptor command;
    private final RespVersion version;
    private final long startNanos;
    private final @Nullable Arguments request;

    /** Written by the encoding thread, and published through the completion queue. */
    private @Nullable RespBuffer reply;

    /** The error to send instead of {@link #reply}, published through the completion queue. */
    private @Nullable String error;

    private boolean done;

    /** Creates the current command's reply. Only timed commands can enter the slow log. */
    protected AsyncEncodedReply(
            ClientConnection connection, CommandDescriptor command, boolean isTimed) {
        this.connection = connection;
        this.command = command;
        this.version = connection.session().version();
        this.startNanos = connection.startNanos();
        this.request = isTimed ? connection.request() : null;
    }

    /** Returns true if pushes may be sent before this reply, as during a blocking read. */
    protected boolean mayBeOvertaken() {
        return false;
    }

    /** Called on the event loop when the result has arrived. */
    protected abstract void onDone();

    /** Writes the reply for a command that produced neither a result nor an error. */
    protected abstract void writeNothing(RespWriter out);

    /** Sets the encoded reply and takes ownership of its buffer. */
    protected final void succeed(RespBuffer encoded) {
        reply = encoded;
    }

    public void fail(String text) {
        error = text;
    }

    @Override
    public final void runOnEventLoop() {
        done = true;
        onDone();
    }

    @Override
    public final int heldBytes() {
        RespBuffer encoded = reply;
        return encoded == null ? 0 : encoded.heldBytes();
    }

    @Override
    public final ClientConnection connection() {
        return connection;
    }

    final CommandDescriptor command() {
        return command;
    }

    protected final RespVersion version() {
        return version;
    }

    final long startNanos() {
        return startNanos;
    }

    /** Returns the request for the slow log, or null if the command is not timed. */
    final @Nullable Arguments request() {
        return request;
    }

    final @Nullable RespBuffer reply() {
        return reply;
    }

    final @Nullable String error() {
        return error;
    }

    /** Makes the reply pending again, and returns its frames, which the caller then owns. */
    final @Nullable RespBuffer reopen() {
        RespBuffer encoded = reply;
        reply = null;
        error = null;
        done = false;
        return encoded;
    }

    @Override
    public final boolean isDone() {
        return done;
    }

    @Override
    public void writeTo(ReplyQueue out) {
        String text = error;
        RespBuffer encoded = reply;
        if (text != null) {
            out.writer(version).writeError(connection.withFencingReason(text));
        } else if (encoded != null) {
            reply = null;
            out.frames(encoded);
        } else {
            writeNothing(out.writer(version));
        }
    }

    @Override
    public final void discard() {
        RespBuffer encoded = reply;
        if (done && encoded != null) {
            encoded.release();
            reply = null;
        }
    }
}
