package io.sierra.server.resp;

import org.jspecify.annotations.Nullable;

/**
 * Error after which the bytes of a connection make no sense, so it has to be closed. Clients cause
 * it at will, so it costs no stack trace.
 */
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

    /** An error with Redis's {@code ERR Protocol error: <problem>} for the client. */
    static ProtocolException of(String problem) {
        return new ProtocolException("ERR Protocol error: " + problem);
    }

    /** An error without a reply: the other end speaks another protocol. */
    static ProtocolException silent() {
        return new ProtocolException(null);
    }

    /** Text of the error to send before closing; null to close without one. */
    public @Nullable String reply() {
        return reply;
    }
}
