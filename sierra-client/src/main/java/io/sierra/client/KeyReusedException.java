package io.sierra.client;

/**
 * Thrown if a {@link RequestKey} belongs to a completed request with another fingerprint. Nothing
 * was stored.
 */
public final class KeyReusedException extends SierraException {
    private static final long serialVersionUID = 1L;

    public KeyReusedException(String message) {
        super(message);
    }
}
