package io.sierra.client;

/** A processor has ended because of {@link MissedEvents}; the message names the first one. */
public final class MissedEventsException extends SierraException {
    private static final long serialVersionUID = 1L;

    MissedEventsException(String message) {
        super(message);
    }
}
