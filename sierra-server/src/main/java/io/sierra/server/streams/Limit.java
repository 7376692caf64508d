package io.sierra.server.streams;

/**
 * Limit of what one request gives out. The first entry may have any size.
 *
 * @param count most entries
 * @param size of all of them, as in {@link Entry#size}
 */
public record Limit(long count, long size) {
    /** Most entries in a reply, whatever is asked for. */
    public static final long MAX_COUNT = 100_000;

    /** The limit of a reply. */
    public static Limit of(long count, long pageBytes) {
        return new Limit(Math.min(count, MAX_COUNT), pageBytes / Entry.UNIT_BYTES);
    }

    /** Whether one more entry fits behind so many of this size in all. */
    boolean admits(Entry entry, long givenCount, long givenSize) {
        return givenCount < count && (givenCount == 0 || givenSize + entry.size() <= size);
    }
}
