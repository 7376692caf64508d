package io.sierra.client;

/** Thrown if no node accepted a call within the timeout. Nothing was stored. */
public final class UnavailableException extends SierraException {
    private static final long serialVersionUID = 1L;

    public UnavailableException(String message) {
        super(message);
    }
}
