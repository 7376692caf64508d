package io.sierra.storage.index;

import java.io.IOException;
import java.util.function.IntPredicate;

/** The series entries of some of a run's segments. */
record FilteredSeriesCursor(SeriesCursor all, IntPredicate segments) implements SeriesCursor {
    @Override
    public boolean next() throws IOException {
        while (all.next()) {
            if (segments.test(all.segmentNumber())) return true;
        }
        return false;
    }

    @Override
    public long keyHigh() {
        return all.keyHigh();
    }

    @Override
    public long keyLow() {
        return all.keyLow();
    }

    @Override
    public long firstNumber() {
        return all.firstNumber();
    }

    @Override
    public boolean hasDefaultPartitionKey() {
        return all.hasDefaultPartitionKey();
    }

    @Override
    public int count() {
        return all.count();
    }

    @Override
    public int segmentNumber() {
        return all.segmentNumber();
    }

    @Override
    public int units(int index) throws IOException {
        return all.units(index);
    }
}
