package io.sierra.backup.targets;

import java.io.IOException;

/** Thrown if a file of a backup target is missing or corrupt, so that a retry cannot succeed. */
public final class CorruptBackupTargetException extends IOException {
    public CorruptBackupTargetException(String message) {
        super(message);
    }

    public CorruptBackupTargetException(IOException cause) {
        super(cause.getMessage(), cause);
    }
}
