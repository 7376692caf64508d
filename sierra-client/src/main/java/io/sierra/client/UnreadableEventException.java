package io.sierra.client;

/** Thrown if the application's {@link EventTypes} cannot deserialize a stored event. */
public final class UnreadableEventException extends SierraException {
    private static final long serialVersionUID = 1L;

    UnreadableEventException(String message) {
        super(message);
    }
}
