package io.sierra.storage.index;

/**
 * Extracts the timestamp from an event id that is a version 7 UUID, so that a lookup by id can skip
 * older indexes. Each event index records the highest value of its ids, and cannot hold an id with
 * a higher value. No clock takes part in that comparison, so a wrong time in an id costs only
 * speed. The values are part of the file format.
 */
final class EventIdTimestamp {
    /** The value of an index from a release before 0.9.0, which can hold any id. */
    static final long UNKNOWN = 0;

    /** The value of an id of another version, and of an index without ids of version 7. */
    static final long NONE = 1;

    private static final long EPOCH = 2;
    private static final long VERSION_MASK = 0xF000;
    private static final long VERSION_7 = 0x7000;
    private static final int MILLIS_SHIFT = 16;

    private EventIdTimestamp() {}

    /** Returns the value of an id, given its upper half. */
    static long of(long idHigh) {
        return (idHigh & VERSION_MASK) == VERSION_7 ? EPOCH + (idHigh >>> MILLIS_SHIFT) : NONE;
    }

    /** Returns the value of the union of two indexes. */
    static long merge(long one, long other) {
        return one == UNKNOWN || other == UNKNOWN ? UNKNOWN : Math.max(one, other);
    }

    static boolean canHold(long ofIndex, long ofId) {
        return ofIndex == UNKNOWN || ofId <= ofIndex;
    }
}
