package io.sierra.storage.index;

/**
 * A cursor over the index that finds events by id. Each entry holds the hash of an event id and the
 * event's location on disk; entries are sorted by unsigned hash, then by location.
 */
abstract class EventIdIndexCursor extends SortedCursor<EventIdIndexCursor> {
    final long hash() {
        return keyHigh;
    }

    /** Returns the {@link FrameLocation} of the current entry. */
    final long location() {
        return keyLow;
    }

    final void setEntry(long hash, long location) {
        keyHigh = hash;
        keyLow = location;
    }

    @Override
    protected final int compareRest(EventIdIndexCursor other) {
        return 0;
    }
}
