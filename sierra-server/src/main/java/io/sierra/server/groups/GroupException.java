package io.sierra.server.groups;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.ErrorReplies;

/** Reason why a group cannot be joined or changed; the message is the error for the client. */
public final class GroupException extends Exception {
    private static final long serialVersionUID = 1;

    GroupException(String message) {
        super(message, /* cause= */ null, /* enableSuppression= */ false, /* withTrace= */ false);
    }

    /** The refusal that this failure is. */
    public GroupException(Failure failure) {
        this(ErrorReplies.of(failure));
    }
}
