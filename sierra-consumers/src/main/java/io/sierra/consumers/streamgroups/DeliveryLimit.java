package io.sierra.consumers.streamgroups;

/**
 * Limits the number and total size of the entries that one request delivers to a consumer. The
 * first entry may have any size.
 *
 * @param count the maximum number of entries
 * @param size the maximum total size, in the units of {@link TrackedEntry#size}
 */
public record DeliveryLimit(long count, long size) {
    /** Maximum number of entries that a read delivers, whatever the client requests. */
    public static final long MAX_COUNT = 100_000;

    /** Returns the limit for a reply of at most {@code count} entries and {@code pageBytes}. */
    public static DeliveryLimit of(long count, long pageBytes) {
        return new DeliveryLimit(Math.min(count, MAX_COUNT), pageBytes / TrackedEntry.UNIT_BYTES);
    }

    /** Returns true if {@code entry} still fits after the entries delivered so far. */
    boolean admits(TrackedEntry entry, long deliveredCount, long deliveredSize) {
        return deliveredCount < count
                && (deliveredCount == 0 || deliveredSize + entry.size() <= size);
    }
}
