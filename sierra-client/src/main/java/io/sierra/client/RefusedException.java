package io.sierra.client;

/** Thrown if the server rejects a call and a retry would not help. Nothing was stored. */
public final class RefusedException extends SierraException {
    private static final long serialVersionUID = 1L;

    RefusedException(String message) {
        super(message);
    }

    /** Returns the error code, the first word of the server's error, such as {@code NOPERM}. */
    public String code() {
        String message = String.valueOf(getMessage());
        int space = message.indexOf(' ');
        return space < 0 ? message : message.substring(0, space);
    }
}
