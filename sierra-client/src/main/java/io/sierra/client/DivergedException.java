package io.sierra.client;

/**
 * Thrown if the store no longer has events that a consumer or a cached state has passed, because
 * the store was restored from a backup or replaced. Retrying does not help: discard what was built
 * from those events. A command that fails with this exception has stored nothing.
 */
public final class DivergedException extends SierraException {
    private static final long serialVersionUID = 1L;

    public DivergedException(String message) {
        super(message);
    }
}
