package io.sierra.storage.index;

import java.io.IOException;
import java.util.Arrays;

/**
 * A cursor that coalesces adjacent entries of the same series from a segment's parts, producing the
 * entries that indexing the whole segment would give.
 */
final class CoalescingSeriesCursor implements SeriesCursor {
    private final SeriesCursor parts;

    /** True if {@link #parts} is positioned at an entry that has not been consumed yet. */
    private boolean hasMore;

    private long keyHigh;
    private long keyLow;
    private long firstNumber;
    private boolean hasDefaultPartitionKey;
    private int segmentNumber;
    private int count;
    private int[] units = new int[1];

    /** Wraps a cursor that is positioned before its first entry. */
    CoalescingSeriesCursor(SeriesCursor parts) throws IOException {
        this.parts = parts;
        this.hasMore = parts.next();
    }

    /** Consumes a cursor and returns the number of entries that remain after coalescing. */
    static long count(SeriesCursor parts) throws IOException {
        long entries = 0;
        long keyHigh = 0;
        long keyLow = 0;
        long end = -1;
        while (parts.next()) {
            boolean follows =
                    parts.keyHigh() == keyHigh
                            && parts.keyLow() == keyLow
                            && parts.firstNumber() == end;
            if (!follows) entries++;
            keyHigh = parts.keyHigh();
            keyLow = parts.keyLow();
            end = parts.firstNumber() + parts.count();
        }
        return entries;
    }

    @Override
    public boolean next() throws IOException {
        if (!hasMore) return false;
        keyHigh = parts.keyHigh();
        keyLow = parts.keyLow();
        firstNumber = parts.firstNumber();
        segmentNumber = parts.segmentNumber();
        hasDefaultPartitionKey = true;
        count = 0;
        do {
            appendCurrentEntry();
        } while (hasMore
                && parts.keyHigh() == keyHigh
                && parts.keyLow() == keyLow
                && parts.firstNumber() == firstNumber + count);
        return true;
    }

    private void appendCurrentEntry() throws IOException {
        int more = parts.count();
        if (count + more > units.length) {
            units = Arrays.copyOf(units, Math.max(count + more, 2 * units.length));
        }
        for (int i = 0; i < more; i++) units[count++] = parts.units(i);
        hasDefaultPartitionKey &= parts.hasDefaultPartitionKey();
        hasMore = parts.next();
    }

    @Override
    public long keyHigh() {
        return keyHigh;
    }

    @Override
    public long keyLow() {
        return keyLow;
    }

    @Override
    public long firstNumber() {
        return firstNumber;
    }

    @Override
    public boolean hasDefaultPartitionKey() {
        return hasDefaultPartitionKey;
    }

    @Override
    public int count() {
        return count;
    }

    @Override
    public int segmentNumber() {
        return segmentNumber;
    }

    @Override
    public int units(int index) {
        return units[index];
    }
}
