package io.sierra.server.resp;

import io.sierra.protocol.reply.Failure;
import org.jspecify.annotations.Nullable;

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

    public static void throwIfPresent(@Nullable Failure failure) {
        if (failure != null) {
            throw new CommandRejectedException(failure);
        }
    }

    public static void throwIfPresent(@Nullable String text) {
        if (text != null) {
            throw new CommandRejectedException(text);
        }
    }

    public String errorReply() {
        return text;
    }
}
