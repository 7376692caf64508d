package io.sierra.server.streams;

/**
 * Position of a group in its stream.
 *
 * @param next version from which entries are new
 * @param last what Redis shows as {@code last-delivered-id}; no entry need have this id
 * @param entriesRead Redis's counter, or {@link #UNKNOWN}
 */
public record Position(long next, Entry last, long entriesRead) {
    /** The counter of a group that has read nothing since it was set. */
    public static final long UNKNOWN = -1;

    /** The position further on. */
    Position movedTo(long newNext, Entry newLast) {
        long read = entriesRead == UNKNOWN ? newNext : entriesRead + (newNext - next);
        return new Position(newNext, newLast, read);
    }
}
