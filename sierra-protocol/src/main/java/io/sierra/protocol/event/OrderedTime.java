package io.sierra.protocol.event;

import io.sierra.protocol.reply.Failure;

/**
 * Values for {@link NewEvent#timestampMillis} by which the times of a stream do not descend. Only
 * the leader knows the last event, so it decides them. They are far below all other times, and
 * nodes pass them on as they are.
 */
public final class OrderedTime {
    private static final long ZERO = -(1L << 62);
    private static final long LAST_MILLIS = Long.MAX_VALUE / 1_000_000;

    /** The leader's clock, or the time of the stream's last event if that is later. */
    public static final long NOW = ZERO + NewEvent.NOW;

    /** Refusal of an event whose time is given by {@link #at}. */
    public static final Failure TOO_EARLY =
            new Failure.InvalidArgument(
                    "timestamp is earlier than the timestamp of the last event in the stream");

    private OrderedTime() {}

    /**
     * This time, unless the stream's last event is later: the append is refused then.
     *
     * @param millis since the Unix epoch, up to the year 2262
     */
    public static long at(long millis) {
        if (millis < 0 || millis > LAST_MILLIS) {
            throw new IllegalArgumentException(
                    "millis must be between 0 and " + LAST_MILLIS + ", but got " + millis);
        }
        return ZERO + millis;
    }

    /** Whether the time of a new event is one of these. */
    public static boolean is(long timestampMillis) {
        return NOW <= timestampMillis && timestampMillis <= ZERO + LAST_MILLIS;
    }

    /** The time of a new event without its order: milliseconds, or {@link NewEvent#NOW}. */
    public static long plain(long timestampMillis) {
        return is(timestampMillis) ? timestampMillis - ZERO : timestampMillis;
    }
}
