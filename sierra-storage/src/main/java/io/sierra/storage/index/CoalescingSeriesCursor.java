package io.sierra.storage.index;

import java.io.IOException;
import java.util.Arrays;

/**
 * The series entries of a segment's parts, with one entry for numbers that follow each other: as if
 * the segment had been indexed in one piece.
 */
final class CoalescingSeriesCursor implements SeriesCursor {
    private final SeriesCursor parts;

    /** Whether {@link #parts} stands at an entry that is not taken yet. */
    private boolean hasMore;

    private long keyHigh;
    private long keyLow;
    private long firstNumber;
    private boolean hasDefaultPartitionKey;
    private int segmentNumber;
    private int count;
    private int[] units = new int[1];

    /** Joins the entries of a cursor that is before its first one. */
    CoalescingSeriesCursor(SeriesCursor parts) throws IOException {
        this.parts = parts;
        this.hasMore = parts.next();
    }

    /** Number of entries that are left when those of this cursor are joined. */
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
            take();
        } while (hasMore
                && parts.keyHigh() == keyHigh
                && parts.keyLow() == keyLow
                && parts.firstNumber() == firstNumber + count);
        return true;
    }

    private void take() throws IOException {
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
