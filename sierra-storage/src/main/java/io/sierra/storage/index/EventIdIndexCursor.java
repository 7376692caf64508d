package io.sierra.storage.index;

import java.io.IOException;

/**
 * A cursor over the index that finds events by id. Each entry holds the hash of an event id and the
 * event's location on disk; entries are sorted by unsigned hash, then by location.
 */
interface EventIdIndexCursor {
    /** Advances to the next entry; returns false at the end. */
    boolean next() throws IOException;

    long hash();

    /** Returns the {@link FrameLocation} of the current entry. */
    long location();
}
