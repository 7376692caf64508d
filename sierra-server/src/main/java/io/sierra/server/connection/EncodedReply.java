package io.sierra.server.connection;

import io.sierra.server.resp.Arguments;
import io.sierra.server.resp.Frames;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import org.jspecify.annotations.Nullable;

/** A reply that another thread encodes, and its place among the replies. */
public abstract class EncodedReply implements PendingReply, Completion {
    private final ClientConnection connection;
    private final KnownCommand command;
    private final RespVersion version;
    private final long startNanos;
    private final @Nullable Arguments request;

    /** Written by the thread that encodes, read after the queue has handed this over. */
    private @Nullable Frames reply;

    /** Error text in place of {@link #reply}, handed over in the same way. */
    private @Nullable String error;

    private boolean done;

    /**
     * The reply to the current command of the connection.
     *
     * @param isTimed whether it counts as slow if it takes long
     */
    protected EncodedReply(ClientConnection connection, KnownCommand command, boolean isTimed) {
        this.connection = connection;
        this.command = command;
        this.version = connection.session().version();
        this.startNanos = connection.startNanos();
        this.request = isTimed ? connection.request() : null;
    }

    /** Whether what comes later may go out before it, as pushes do while it waits for events. */
    protected boolean mayBeOvertaken() {
        return false;
    }

    /** Called when the result is in. The event loop. */
    protected abstract void onDone();

    /** Writes the reply if there is neither {@link #reply} nor {@link #error}. */
    protected abstract void writeNothing(RespWriter out);

    /** Sets the reply and takes it over. */
    protected final void succeed(Frames encoded) {
        reply = encoded;
    }

    /** Sets the text of an error reply. */
    public void fail(String text) {
        error = text;
    }

    @Override
    public final void onEventLoop() {
        done = true;
        onDone();
    }

    @Override
    public final int heldBytes() {
        Frames encoded = reply;
        return encoded == null ? 0 : encoded.heldBytes();
    }

    @Override
    public final ClientConnection connection() {
        return connection;
    }

    final KnownCommand command() {
        return command;
    }

    protected final RespVersion version() {
        return version;
    }

    final long startNanos() {
        return startNanos;
    }

    /** The request; null if it does not matter how long it takes. */
    final @Nullable Arguments request() {
        return request;
    }

    final @Nullable Frames reply() {
        return reply;
    }

    final @Nullable String error() {
        return error;
    }

    @Override
    public final boolean isDone() {
        return done;
    }

    @Override
    public void writeTo(ReplyQueue out) {
        String text = error;
        Frames encoded = reply;
        if (text != null) {
            out.writer(version).error(text);
        } else if (encoded != null) {
            reply = null;
            out.frames(encoded);
        } else {
            writeNothing(out.writer(version));
        }
    }

    @Override
    public final void discard() {
        Frames encoded = reply;
        if (done && encoded != null) {
            encoded.release();
            reply = null;
        }
    }
}
