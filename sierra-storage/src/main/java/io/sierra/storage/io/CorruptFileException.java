package io.sierra.storage.io;

import java.io.IOException;

/** A small file was read without an error, but its contents are not what was written. */
public final class CorruptFileException extends IOException {
    public CorruptFileException(String message) {
        super(message);
    }
}
