package io.sierra.client;

/**
 * Thrown if a projection stops because it could not keep its read model correct, for example
 * because its {@linkplain Processor#tables tables} do not match its checkpoints.
 */
public final class ProjectionException extends SierraException {
    private static final long serialVersionUID = 1L;

    public ProjectionException(String message) {
        super(message);
    }
}
