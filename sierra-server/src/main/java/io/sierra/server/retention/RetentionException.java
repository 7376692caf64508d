package io.sierra.server.retention;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.ErrorReplies;

/** A policy change or a tombstone was rejected. The message is the error reply. */
public final class RetentionException extends Exception {
    private static final long serialVersionUID = 1;

    RetentionException(String reply) {
        super(reply);
    }

    RetentionException(Failure failure) {
        this(ErrorReplies.of(failure));
    }

    public String reply() {
        return String.valueOf(getMessage());
    }
}
