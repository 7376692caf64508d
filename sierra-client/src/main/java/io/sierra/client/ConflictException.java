package io.sierra.client;

/** The stream does not have the expected version; nothing was stored. */
public final class ConflictException extends SierraException {
    private static final long serialVersionUID = 1L;

    private final long currentVersion;

    ConflictException(String message, long currentVersion) {
        super(message);
        this.currentVersion = currentVersion;
    }

    /** Whether the stream was expected to have events, and has none. */
    boolean isAboutMissingEvents() {
        return String.valueOf(getMessage()).contains(" but expected exists for ");
    }

    /** Version of the stream's last event; -1 if there is none. */
    public long currentVersion() {
        return currentVersion;
    }
}
