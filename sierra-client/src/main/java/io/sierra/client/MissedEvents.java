package io.sierra.client;

/**
 * The policy of a {@link Processor} for past events that it handles now, but that an earlier
 * release of the application skipped. That happens when a release adds an event class or selects
 * more streams.
 */
public enum MissedEvents {
    /** Stop with a {@link MissedEventsException} before handling any event. */
    FAIL,

    /**
     * Handle the missed events now, in order, although later events of their streams may already
     * have been handled. Fails if more than 1,000 were missed; in that case, increase the
     * processor's version to replay all events.
     */
    HANDLE,

    /** Skip the missed events permanently. */
    SKIP
}
