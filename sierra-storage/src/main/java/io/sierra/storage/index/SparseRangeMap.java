package io.sierra.storage.index;

import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Stores the version or sequence ranges that follow gaps in a {@link MemoryPositionIndex}. The map
 * is sorted, because a partition may have one range per unexpired event. One writer, many readers.
 */
final class SparseRangeMap {
    /** Approximate heap size of one range, including its skip list nodes. */
    private static final int RANGE_BYTES = 120;

    private final PostingLists postings;
    private final ConcurrentNavigableMap<RangeKey, Range> ranges = new ConcurrentSkipListMap<>();
    private long count;

    private record RangeKey(long keyHigh, long keyLow, long number)
            implements Comparable<RangeKey> {
        @Override
        public int compareTo(RangeKey other) {
            int order = Long.compareUnsigned(keyHigh, other.keyHigh);
            if (order == 0) order = Long.compareUnsigned(keyLow, other.keyLow);
            return order != 0 ? order : Long.compare(number, other.number);
        }
    }

    /** An immutable range of consecutive numbers, with its {@link PostingLists} state. */
    record Range(long firstNumber, long state, boolean hasDefaultPartitionKey) {
        /** Returns the exclusive end of the range. */
        long endNumber() {
            return firstNumber + PostingLists.count(state);
        }
    }

    SparseRangeMap(PostingLists postings) {
        this.postings = postings;
    }

    void put(long keyHigh, long keyLow, Range range) {
        if (ranges.put(new RangeKey(keyHigh, keyLow, range.firstNumber), range) == null) count++;
    }

    /** Returns the last range of a series that starts at or before {@code number}, or null. */
    @Nullable Range upTo(long keyHigh, long keyLow, long number) {
        return ranges.isEmpty()
                ? null
                : ofSeries(
                        ranges.floorEntry(new RangeKey(keyHigh, keyLow, number)), keyHigh, keyLow);
    }

    /** Returns the first range of a series that starts after {@code number}, or null. */
    @Nullable Range after(long keyHigh, long keyLow, long number) {
        return ofSeries(ranges.higherEntry(new RangeKey(keyHigh, keyLow, number)), keyHigh, keyLow);
    }

    private static @Nullable Range ofSeries(
            Map.@Nullable Entry<RangeKey, Range> entry, long keyHigh, long keyLow) {
        return entry != null && entry.getKey().keyHigh == keyHigh && entry.getKey().keyLow == keyLow
                ? entry.getValue()
                : null;
    }

    long count() {
        return count;
    }

    long memoryBytes() {
        return count * RANGE_BYTES;
    }

    /** Returns a sorted cursor over all ranges. The index must no longer be written to. */
    PositionIndexCursor cursor(int segment) {
        Iterator<Map.Entry<RangeKey, Range>> entries = ranges.entrySet().iterator();
        return new PositionIndexCursor() {
            private long state;

            @Override
            protected boolean next() {
                if (!entries.hasNext()) return false;
                Map.Entry<RangeKey, Range> entry = entries.next();
                Range range = entry.getValue();
                keyHigh = entry.getKey().keyHigh;
                keyLow = entry.getKey().keyLow;
                firstNumber = range.firstNumber;
                hasDefaultPartitionKey = range.hasDefaultPartitionKey;
                state = range.state;
                count = PostingLists.count(state);
                segmentNumber = segment;
                return true;
            }

            @Override
            int frameOffsetUnits(int index) {
                return postings.get(state, index);
            }
        };
    }
}
