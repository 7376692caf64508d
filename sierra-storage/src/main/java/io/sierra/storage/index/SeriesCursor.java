package io.sierra.storage.index;

import java.io.IOException;

/** A cursor over stream or partition index entries, sorted by unsigned key and first number. */
interface SeriesCursor {
    /** Advances to the next entry; returns false at the end. */
    boolean next() throws IOException;

    long keyHigh();

    long keyLow();

    /** First stream version or partition sequence that the entry covers. */
    long firstNumber();

    /** Like {@link FoundEvent#hasDefaultPartitionKey}; always false for partitions. */
    boolean hasDefaultPartitionKey();

    /** Number of events that the entry covers. */
    int count();

    int segmentNumber();

    /** Returns the frame offset, in 8-byte units, of the entry's event at {@code index}. */
    int units(int index) throws IOException;
}
