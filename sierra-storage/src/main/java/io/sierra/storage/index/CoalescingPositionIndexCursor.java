package io.sierra.storage.index;

import java.io.IOException;
import java.util.Arrays;

/**
 * A cursor over a stream or partition index that combines adjacent entries of the same stream or
 * partition into one. A large segment is first indexed in parts, and this cursor turns the parts'
 * entries into those that indexing the whole segment would give.
 */
final class CoalescingPositionIndexCursor extends PositionIndexCursor {
    private final PositionIndexCursor parts;

    /** True if {@link #parts} is positioned at an entry that has not been consumed yet. */
    private boolean hasMore;

    private int[] units = new int[1];

    /** Wraps a cursor that is positioned before its first entry. */
    CoalescingPositionIndexCursor(PositionIndexCursor parts) throws IOException {
        this.parts = parts;
        this.hasMore = parts.next();
    }

    /** Consumes a cursor and returns the number of entries that remain after coalescing. */
    static long count(PositionIndexCursor parts) throws IOException {
        long entries = 0;
        long keyHigh = 0;
        long keyLow = 0;
        long end = -1;
        while (parts.next()) {
            boolean follows =
                    parts.keyHigh() == keyHigh
                            && parts.keyLow() == keyLow
                            && parts.firstVersionOrSequence() == end;
            if (!follows) entries++;
            keyHigh = parts.keyHigh();
            keyLow = parts.keyLow();
            end = parts.firstVersionOrSequence() + parts.eventCount();
        }
        return entries;
    }

    @Override
    protected boolean next() throws IOException {
        if (!hasMore) return false;
        copyEntry(parts);
        count = 0;
        do {
            appendCurrentEntry();
        } while (hasMore
                && parts.keyHigh() == keyHigh
                && parts.keyLow() == keyLow
                && parts.firstVersionOrSequence() == firstNumber + count);
        return true;
    }

    private void appendCurrentEntry() throws IOException {
        int more = parts.eventCount();
        if (count + more > units.length) {
            units = Arrays.copyOf(units, Math.max(count + more, 2 * units.length));
        }
        for (int i = 0; i < more; i++) units[count++] = parts.frameOffsetUnits(i);
        hasDefaultPartitionKey &= parts.hasDefaultPartitionKey();
        hasMore = parts.next();
    }

    @Override
    int frameOffsetUnits(int index) {
        return units[index];
    }
}
