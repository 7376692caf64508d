package io.sierra.client;

/**
 * Thrown if a write got no definite reply, so the events may or may not be stored. Retrying with
 * the same {@link CommandId} or {@link RequestKey} is safe: the retry returns the result and stores
 * no duplicates.
 */
public final class OutcomeUnknownException extends SierraException {
    private static final long serialVersionUID = 1L;

    public OutcomeUnknownException(String message) {
        super(message);
    }
}
