package io.sierra.storage.index;

import java.io.IOException;
import java.util.function.IntPredicate;

/** A cursor that returns only the stream or partition entries of selected segments. */
record FilteredPositionIndexCursor(PositionIndexCursor delegate, IntPredicate segments)
        implements PositionIndexCursor {
    @Override
    public boolean next() throws IOException {
        while (delegate.next()) {
            if (segments.test(delegate.segmentNumber())) return true;
        }
        return false;
    }

    @Override
    public long keyHigh() {
        return delegate.keyHigh();
    }

    @Override
    public long keyLow() {
        return delegate.keyLow();
    }

    @Override
    public long firstVersionOrSequence() {
        return delegate.firstVersionOrSequence();
    }

    @Override
    public boolean hasDefaultPartitionKey() {
        return delegate.hasDefaultPartitionKey();
    }

    @Override
    public int eventCount() {
        return delegate.eventCount();
    }

    @Override
    public int segmentNumber() {
        return delegate.segmentNumber();
    }

    @Override
    public int frameOffsetUnits(int index) throws IOException {
        return delegate.frameOffsetUnits(index);
    }
}
