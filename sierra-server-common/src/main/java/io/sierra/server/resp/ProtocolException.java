package io.sierra.server.resp;

import org.jspecify.annotations.Nullable;

/** A RESP framing error that closes the connection. A client error, so it has no stack trace. */
public final class ProtocolException extends Exception {
    private final @Nullable String reply;

    private ProtocolException(@Nullable String reply) {
        super(
                reply == null ? "the client does not use the Redis protocol" : reply,
                null,
                false,
                false);
        this.reply = reply;
    }

    /** Creates an error with Redis's reply {@code ERR Protocol error: <problem>}. */
    static ProtocolException of(String problem) {
        return new ProtocolException("ERR Protocol error: " + problem);
    }

    /** Creates an error without a reply, for a peer that speaks another protocol. */
    static ProtocolException silent() {
        return new ProtocolException(null);
    }

    /** Returns the error to send before closing, or null to send nothing. */
    public @Nullable String errorReply() {
        return reply;
    }
}
