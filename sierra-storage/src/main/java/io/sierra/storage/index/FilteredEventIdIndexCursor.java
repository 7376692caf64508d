package io.sierra.storage.index;

import java.io.IOException;
import java.util.function.IntPredicate;

/**
 * A cursor over the event id index that returns only the entries whose events are in selected
 * segments.
 */
record FilteredEventIdIndexCursor(EventIdIndexCursor delegate, IntPredicate segments)
        implements EventIdIndexCursor {
    @Override
    public boolean next() throws IOException {
        while (delegate.next()) {
            if (segments.test(FrameLocation.segmentNumber(delegate.location()))) return true;
        }
        return false;
    }

    @Override
    public long hash() {
        return delegate.hash();
    }

    @Override
    public long location() {
        return delegate.location();
    }
}
