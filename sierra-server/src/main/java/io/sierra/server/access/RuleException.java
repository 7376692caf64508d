package io.sierra.server.access;

/** An ACL rule is invalid, or a user cannot be changed. The message is meant for the client. */
public final class RuleException extends Exception {
    private static final long serialVersionUID = 1;

    RuleException(String message) {
        super(message);
    }
}
