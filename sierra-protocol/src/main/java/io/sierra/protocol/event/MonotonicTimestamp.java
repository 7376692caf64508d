package io.sierra.protocol.event;

import io.sierra.protocol.reply.Failure;

/**
 * Encodes, as special values of {@link NewEvent#timestampMillis}, the request that an event's
 * timestamp must not precede that of its stream's last event. Only the leader knows the last event,
 * so other nodes forward these values unresolved. They lie far below all real timestamps.
 */
public final class MonotonicTimestamp {
    private static final long ZERO = -(1L << 62);
    private static final long LAST_MILLIS = Long.MAX_VALUE / 1_000_000;

    /** The leader's clock, or the time of the stream's last event if that is later. */
    public static final long NOW = ZERO + NewEvent.NOW;

    /** The rejection of an {@link #at} timestamp that precedes the stream's last event. */
    public static final Failure TOO_EARLY =
            new Failure.InvalidArgument(
                    "timestamp is earlier than the timestamp of the last event in the stream");

    private MonotonicTimestamp() {}

    /**
     * Encodes a timestamp that is rejected if the stream's last event is later.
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

    /** Returns true if a timestamp is one of the special values of this class. */
    public static boolean is(long timestampMillis) {
        return NOW <= timestampMillis && timestampMillis <= ZERO + LAST_MILLIS;
    }

    /** Decodes a special value to milliseconds or {@link NewEvent#NOW}; keeps plain timestamps. */
    public static long plain(long timestampMillis) {
        return is(timestampMillis) ? timestampMillis - ZERO : timestampMillis;
    }
}
