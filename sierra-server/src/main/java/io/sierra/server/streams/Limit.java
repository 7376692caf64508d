package io.sierra.server.streams;

/**
 * Limits the entries that one request delivers. The first entry may have any size.
 *
 * @param count the maximum number of entries
 * @param size the maximum total size, in the units of {@link Entry#size}
 */
public record Limit(long count, long size) {
    /** Maximum number of entries that a read delivers, whatever the client requests. */
    public static final long MAX_COUNT = 100_000;

    /** Returns the limit for a reply of at most {@code count} entries and {@code pageBytes}. */
    public static Limit of(long count, long pageBytes) {
        return new Limit(Math.min(count, MAX_COUNT), pageBytes / Entry.UNIT_BYTES);
    }

    /** Returns true if {@code entry} still fits after the entries delivered so far. */
    boolean admits(Entry entry, long deliveredCount, long deliveredSize) {
        return deliveredCount < count
                && (deliveredCount == 0 || deliveredSize + entry.size() <= size);
    }
}
