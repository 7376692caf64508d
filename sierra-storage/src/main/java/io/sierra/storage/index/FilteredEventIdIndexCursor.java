package io.sierra.storage.index;

import java.io.IOException;
import java.util.function.IntPredicate;

/**
 * A cursor over the event id index that returns only the entries whose events are in selected
 * segments.
 */
final class FilteredEventIdIndexCursor extends EventIdIndexCursor {
    private final EventIdIndexCursor all;
    private final IntPredicate segments;

    FilteredEventIdIndexCursor(EventIdIndexCursor all, IntPredicate segments) {
        this.all = all;
        this.segments = segments;
    }

    @Override
    protected boolean next() throws IOException {
        while (all.next()) {
            if (segments.test(FrameLocation.segmentNumber(all.location()))) {
                setEntry(all.hash(), all.location());
                return true;
            }
        }
        return false;
    }
}
