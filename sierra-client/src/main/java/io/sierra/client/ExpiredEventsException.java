package io.sierra.client;

/**
 * Thrown if a state cannot be rebuilt because events have expired that no snapshot covers, or if a
 * consumer would omit events without {@linkplain Processor#allowExpired permission}.
 */
public final class ExpiredEventsException extends SierraException {
    private static final long serialVersionUID = 1L;

    public ExpiredEventsException(String message) {
        super(message);
    }

    public ExpiredEventsException(String stream, long firstVersion, long lastVersion) {
        super(
                "events %d to %d of stream %s have expired, and no snapshot covers them"
                        .formatted(firstVersion, lastVersion, stream));
    }
}
