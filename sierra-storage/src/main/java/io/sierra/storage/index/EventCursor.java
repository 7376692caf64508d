package io.sierra.storage.index;

import java.io.IOException;

/** A cursor over event index entries, sorted by unsigned hash, then by location. */
interface EventCursor {
    /** Advances to the next entry; returns false at the end. */
    boolean next() throws IOException;

    long hash();

    /** Returns the {@link FrameLocation} of the current entry. */
    long location();
}
