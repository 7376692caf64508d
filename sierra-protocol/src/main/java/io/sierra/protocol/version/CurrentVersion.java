package io.sierra.protocol.version;

/** The 0-based version of a stream's last event, or -1 for a stream without events. */
public record CurrentVersion(long streamVersion) {
    /** The version of a stream without events. */
    public static final CurrentVersion EMPTY = new CurrentVersion(-1);

    public CurrentVersion {
        if (streamVersion < -1) {
            throw new IllegalArgumentException("invalid stream version: " + streamVersion);
        }
    }

    public boolean isEmpty() {
        return streamVersion == -1;
    }

    @Override
    public String toString() {
        return isEmpty() ? "empty" : Long.toString(streamVersion);
    }
}
