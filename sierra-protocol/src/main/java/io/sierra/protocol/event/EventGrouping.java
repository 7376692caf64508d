package io.sierra.protocol.event;

/** How events are grouped when they are counted. */
public enum EventGrouping {
    /** One total for all events. */
    NONE,

    /** One count per event name. */
    NAME,

    /** One count per UTC day of the event timestamp. */
    DAY
}
