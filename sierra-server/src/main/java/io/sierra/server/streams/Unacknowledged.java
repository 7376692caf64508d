package io.sierra.server.streams;

/**
 * The lowest versions of a stream that its consumer groups still need, or {@link #NONE}.
 *
 * @param first the lowest version that is pending, parked or undelivered; the stream's next version
 *     if a group has processed everything
 * @param firstPending the lowest version that is pending or parked
 */
public record Unacknowledged(long first, long firstPending) {
    /** Greater than every version. */
    public static final long NONE = Long.MAX_VALUE;

    public static final Unacknowledged NOTHING = new Unacknowledged(NONE, NONE);
}
