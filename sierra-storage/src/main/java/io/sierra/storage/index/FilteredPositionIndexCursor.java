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
    public long firstNumber() {
        return delegate.firstNumber();
    }

    @Override
    public boolean hasDefaultPartitionKey() {
        return delegate.hasDefaultPartitionKey();
    }

    @Override
    public int count() {
        return delegate.count();
    }

    @Override
    public int segmentNumber() {
        return delegate.segmentNumber();
    }

    @Override
    public int units(int index) throws IOException {
        return delegate.units(index);
    }
}
