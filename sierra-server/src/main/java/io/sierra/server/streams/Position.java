package io.sierra.server.streams;

/**
 * The position of a consumer group in its stream.
 *
 * @param next the first version that has not been delivered
 * @param last Redis's {@code last-delivered-id}, which need not be the id of an existing entry
 * @param entriesRead Redis's {@code entries-read} counter, or {@link #UNKNOWN}
 */
public record Position(long next, Entry last, long entriesRead) {
    /** The {@code entriesRead} of a group that has read nothing since its position was set. */
    public static final long UNKNOWN = -1;

    Position movedTo(long newNext, Entry newLast) {
        long read = entriesRead == UNKNOWN ? newNext : entriesRead + (newNext - next);
        return new Position(newNext, newLast, read);
    }
}
