package io.sierra.server.resp;

import io.sierra.protocol.reply.Failure;

/** Rejects a request with an error reply. The request has had no effect. */
public final class CommandRejectedException extends RuntimeException {
    private final String text;

    /**
     * Creates a rejection with the given error text, which starts with the error code. Pass any
     * argument of unlimited length through {@code TextExcerpt.of} before the text quotes it.
     */
    public CommandRejectedException(String text) {
        // A rejection is expected and only reported to the client, so omit the stack trace.
        super(
                text,
                /* cause= */ null,
                /* enableSuppression= */ false,
                /* writableStackTrace= */ false);
        this.text = text;
    }

    public CommandRejectedException(Failure failure) {
        this(ErrorReplies.of(failure));
    }

    public String errorReply() {
        return text;
    }
}
