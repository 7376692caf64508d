package io.sierra.client;

/** Thrown if a stream does not have the expected version. Nothing was stored. */
public final class ConflictException extends SierraException {
    private static final long serialVersionUID = 1L;

    private final long currentVersion;

    public ConflictException(String message, long currentVersion) {
        super(message);
        this.currentVersion = currentVersion;
    }

    /** Returns true if the append expected the stream to exist, but the stream is empty. */
    boolean isStreamMissing() {
        return String.valueOf(getMessage()).contains(" but expected exists for ");
    }

    /** Returns the actual version of the stream's last event, or -1 if the stream is empty. */
    public long currentVersion() {
        return currentVersion;
    }
}
