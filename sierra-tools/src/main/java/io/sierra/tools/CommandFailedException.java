package io.sierra.tools;

/** Ends a command with exit code 1. The user sees the message but no stack trace. */
public final class CommandFailedException extends RuntimeException {
    /** Creates an exception whose message should tell the user what to do, if possible. */
    public CommandFailedException(String message) {
        super(message);
    }

    /** Creates an exception with a cause, which is not shown to the user. */
    public CommandFailedException(String message, Throwable cause) {
        super(message, cause);
    }
}
