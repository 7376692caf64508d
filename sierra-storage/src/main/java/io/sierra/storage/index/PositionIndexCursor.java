package io.sierra.storage.index;

import java.io.IOException;

/**
 * A cursor over a <i>position index</i>, which locates events on disk by stream version or by
 * partition sequence. Entries are sorted by the unsigned key that identifies the stream or
 * partition, then by their first version or sequence.
 */
interface PositionIndexCursor {
    /** Advances to the next entry; returns false at the end. */
    boolean next() throws IOException;

    long keyHigh();

    long keyLow();

    /** First stream version or partition sequence that the entry covers. */
    long firstVersionOrSequence();

    /** Like {@link FoundEvent#hasDefaultPartitionKey}; always false for partitions. */
    boolean hasDefaultPartitionKey();

    /** Number of events that the entry covers. */
    int eventCount();

    int segmentNumber();

    /** Returns the frame offset, in 8-byte units, of the entry's event at {@code index}. */
    int frameOffsetUnits(int index) throws IOException;
}
