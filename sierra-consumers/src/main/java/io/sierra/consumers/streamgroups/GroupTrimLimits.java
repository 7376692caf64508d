package io.sierra.consumers.streamgroups;

/**
 * The lowest versions of a stream that its consumer groups still need, and that a trim must
 * therefore keep. {@link #NONE} means that no version is needed.
 *
 * @param first the lowest version that is pending, parked or undelivered; the stream's next version
 *     if a group has processed everything
 * @param firstPending the lowest version that is pending or parked
 */
public record GroupTrimLimits(long first, long firstPending) {
    /** Greater than every version. */
    public static final long NONE = Long.MAX_VALUE;

    public static final GroupTrimLimits NOTHING = new GroupTrimLimits(NONE, NONE);
}
