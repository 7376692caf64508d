package io.sierra.storage.index;

import java.io.IOException;
import java.util.function.IntPredicate;

/** The event entries of some of a run's segments. */
record FilteredEventCursor(EventCursor all, IntPredicate segments) implements EventCursor {
    @Override
    public boolean next() throws IOException {
        while (all.next()) {
            if (segments.test(FrameLocation.segmentNumber(all.location()))) return true;
        }
        return false;
    }

    @Override
    public long hash() {
        return all.hash();
    }

    @Override
    public long location() {
        return all.location();
    }
}
