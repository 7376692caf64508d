package io.sierra.client;

import io.sierra.client.resp.RespValue;

/** Thrown if the server rejects a call and a retry would not help. Nothing was stored. */
public final class RefusedException extends SierraException {
    private static final long serialVersionUID = 1L;

    public RefusedException(String message) {
        super(message);
    }

    /** Returns the error code, the first word of the server's error, such as {@code NOPERM}. */
    public String code() {
        return new RespValue.Failed(String.valueOf(getMessage())).code();
    }
}
