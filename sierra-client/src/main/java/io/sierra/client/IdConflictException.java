package io.sierra.client;

/**
 * Thrown if a {@link CommandId} was already used for other events or another command. Nothing was
 * stored.
 */
public final class IdConflictException extends SierraException {
    private static final long serialVersionUID = 1L;

    public IdConflictException(String message) {
        super(message);
    }
}
