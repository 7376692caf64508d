package io.sierra.client;

/**
 * What a processor does with missed events: those that it selects, and that an earlier release has
 * passed over because it had no class for them or a longer prefix.
 */
public enum MissedEvents {
    /** It ends with a {@link MissedEventsException} and handles nothing. */
    FAIL,

    /**
     * It handles them now, in their order, though later events of their streams may be handled
     * already. With more than 1,000 it fails: another version of the processor reads all anew.
     */
    HANDLE,

    /** It leaves them out for good. */
    SKIP
}
