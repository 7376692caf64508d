package io.sierra.consumers.groups;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.ErrorReplies;

/** A consumer group cannot be joined or changed. The message is the error reply. */
public final class GroupException extends Exception {
    private static final long serialVersionUID = 1;

    GroupException(String message) {
        super(message, /* cause= */ null, /* enableSuppression= */ false, /* withTrace= */ false);
    }

    public GroupException(Failure failure) {
        this(ErrorReplies.of(failure));
    }
}
