package io.sierra.client;

/** The base class of the client's exceptions. Each subclass states whether events were stored. */
public class SierraException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    SierraException(String message) {
        super(message);
    }
}
