package io.sierra.consumers.groups;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.ErrorReplies;

/** A consumer group cannot be joined or changed. The message is the error reply. */
public final class GroupException extends Exception {
    GroupException(String message) {
        super(message, /* cause= */ null, /* enableSuppression= */ false, /* withTrace= */ false);
    }

    public GroupException(Failure failure) {
        this(ErrorReplies.of(failure));
    }
}
