package io.sierra.client;

/** A stored event cannot be converted to an object by the present {@link EventTypes}. */
public final class UnreadableEventException extends SierraException {
    private static final long serialVersionUID = 1L;

    UnreadableEventException(String message) {
        super(message);
    }
}
