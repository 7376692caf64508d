package io.sierra.protocol.event;

/**
 * Encodes a client-supplied timestamp with a fraction of a millisecond into an event's millisecond
 * timestamp field. The encoded values lie far above all real timestamps.
 *
 * <p>A client's fraction is stored in the upper half of the millisecond, and the counter of an
 * assigned time in the lower half, so a stored time shows its origin.
 */
public final class SubMillisecondTimestamp {
    /** The exclusive end of a client's fractions, and of the counters of assigned times. */
    public static final int FRACTIONS = 500_000;

    private static final long NANOS_PER_MILLI = 1_000_000;

    /** The first millisecond whose fractions do not all fit a stored time. */
    public static final long END_MILLIS = Long.MAX_VALUE / NANOS_PER_MILLI;

    private static final long ZERO = 1L << 62;

    private SubMillisecondTimestamp() {}

    public static long of(long millis, int fraction) {
        return ZERO + millis * FRACTIONS + fraction;
    }

    public static boolean is(long requested) {
        return ZERO <= requested && requested < of(END_MILLIS, 0);
    }

    /** Returns the time to store for a special value or for plain milliseconds. */
    public static long toNanos(long requested) {
        if (!is(requested)) {
            return requested * NANOS_PER_MILLI;
        }
        long fraction = (requested - ZERO) % FRACTIONS;
        return (requested - ZERO) / FRACTIONS * NANOS_PER_MILLI
                + (fraction == 0 ? 0 : FRACTIONS + fraction);
    }

    /** Returns true if a leader assigned a stored time, and false if a client supplied it. */
    public static boolean isAssigned(long nanos) {
        long fraction = Math.floorMod(nanos, NANOS_PER_MILLI);
        return 0 < fraction && fraction < FRACTIONS;
    }
}
