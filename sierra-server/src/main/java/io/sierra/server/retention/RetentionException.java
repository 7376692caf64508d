package io.sierra.server.retention;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.ErrorReplies;

/**
 * Thrown if a change of a retention policy, or a deletion of events by a retention task, is
 * rejected. The message is the error reply for the client.
 */
public final class RetentionException extends Exception {
    RetentionException(String reply) {
        super(reply);
    }

    RetentionException(Failure failure) {
        this(ErrorReplies.of(failure));
    }

    public String errorReply() {
        return String.valueOf(getMessage());
    }
}
