package io.sierra.tools.format;

/** Thrown if a line of an import file is not a valid event. */
public final class BadLineException extends Exception {
    public BadLineException(String message) {
        super(message);
    }

    public BadLineException(String message, Throwable cause) {
        super(message, cause);
    }
}
