package io.sierra.storage.meta;

import java.io.IOException;

/** Thrown for a configuration error. A retry fails in the same way until the setting changes. */
public final class WrongSettingException extends IOException {
    /** The message should name the setting or the file. */
    public WrongSettingException(String message) {
        super(message);
    }

    public WrongSettingException(String message, Throwable cause) {
        super(message, cause);
    }
}
