package io.sierra.client;

/** Thrown if a processor stops because it has {@linkplain MissedEvents missed events}. */
public final class MissedEventsException extends SierraException {
    private static final long serialVersionUID = 1L;

    public MissedEventsException(String message) {
        super(message);
    }
}
