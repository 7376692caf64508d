package io.sierra.client;

/**
 * What a {@link Processor} does with missed events. An event is missed if the processor selects it
 * now, but an earlier release of the application skipped it, because that release had no class for
 * the event or a longer stream prefix.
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
