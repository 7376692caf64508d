package io.sierra.server.streams;

/**
 * Lowest versions of a stream that its groups still need; {@link #NONE} if they need none.
 *
 * @param first that is pending, set aside or not delivered; the next one if a group has all
 * @param firstPending that is pending or set aside
 */
public record Unacknowledged(long first, long firstPending) {
    /** A version behind all others. */
    public static final long NONE = Long.MAX_VALUE;

    /** The versions of a stream without groups. */
    public static final Unacknowledged NOTHING = new Unacknowledged(NONE, NONE);
}
