package io.sierra.storage.index;

import java.io.IOException;
import java.util.function.IntPredicate;

/** A cursor that returns only the event entries of selected segments. */
record FilteredEventCursor(EventCursor delegate, IntPredicate segments) implements EventCursor {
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
