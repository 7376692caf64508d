package io.sierra.client;

/** A state cannot be made: events of its stream have expired, and no snapshot covers them. */
public final class ExpiredEventsException extends SierraException {
    private static final long serialVersionUID = 1L;

    ExpiredEventsException(String stream, long firstVersion, long lastVersion) {
        super(
                "events %d to %d of stream %s have expired, and no snapshot covers them"
                        .formatted(firstVersion, lastVersion, stream));
    }
}
