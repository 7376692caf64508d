package io.sierra.consumers.streamgroups;

/**
 * How far a consumer group has delivered the entries of its stream.
 *
 * @param next the first version that has not been delivered
 * @param last Redis's {@code last-delivered-id}, which need not be the id of an existing entry
 * @param entriesRead Redis's {@code entries-read} counter, or {@link #UNKNOWN}
 */
public record GroupDeliveryPosition(long next, TrackedEntry last, long entriesRead) {
    /** The {@code entriesRead} of a group that has read nothing since its position was set. */
    public static final long UNKNOWN = -1;

    GroupDeliveryPosition movedTo(long newNext, TrackedEntry newLast) {
        long read = entriesRead == UNKNOWN ? newNext : entriesRead + (newNext - next);
        return new GroupDeliveryPosition(newNext, newLast, read);
    }
}
