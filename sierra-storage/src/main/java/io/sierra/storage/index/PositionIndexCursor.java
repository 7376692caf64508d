package io.sierra.storage.index;

import java.io.IOException;

/**
 * A cursor over a <i>position index</i>, which locates events on disk by stream version or by
 * partition sequence. Entries are sorted by the unsigned key that identifies the stream or
 * partition, then by their first version or sequence. A subclass sets all fields in {@link #next}.
 */
abstract class PositionIndexCursor extends SortedCursor<PositionIndexCursor> {
    long firstNumber;
    boolean hasDefaultPartitionKey;
    int count;
    int segmentNumber;

    final long keyHigh() {
        return keyHigh;
    }

    final long keyLow() {
        return keyLow;
    }

    /** First stream version or partition sequence that the entry covers. */
    final long firstVersionOrSequence() {
        return firstNumber;
    }

    /** Like {@link FoundEvent#hasDefaultPartitionKey}; always false for partitions. */
    final boolean hasDefaultPartitionKey() {
        return hasDefaultPartitionKey;
    }

    /** Number of events that the entry covers. */
    final int eventCount() {
        return count;
    }

    final int segmentNumber() {
        return segmentNumber;
    }

    /** Returns the frame offset, in 8-byte units, of the entry's event at {@code index}. */
    abstract int frameOffsetUnits(int index) throws IOException;

    /** Copies the fields of another cursor's current entry. */
    final void copyEntry(PositionIndexCursor source) {
        keyHigh = source.keyHigh;
        keyLow = source.keyLow;
        firstNumber = source.firstNumber;
        hasDefaultPartitionKey = source.hasDefaultPartitionKey;
        count = source.count;
        segmentNumber = source.segmentNumber;
    }

    @Override
    protected final int compareRest(PositionIndexCursor other) {
        return Long.compare(firstNumber, other.firstNumber);
    }
}
