package io.sierra.client;

/** Thrown if a processor stops because of {@link MissedEvents}. The message names the first. */
public final class MissedEventsException extends SierraException {
    private static final long serialVersionUID = 1L;

    MissedEventsException(String message) {
        super(message);
    }
}
