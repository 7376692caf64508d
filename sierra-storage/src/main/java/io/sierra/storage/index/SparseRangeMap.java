package io.sierra.storage.index;

import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Pieces in which the series of an {@link MemorySeriesIndex} go on after holes. They are sorted, since a
 * partition may have one for each event that has not expired. One thread adds; any thread looks up.
 */
final class SparseRangeMap {
    /** Approximate heap of a piece with its nodes. */
    private static final int PIECE_BYTES = 120;

    private final PostingLists postings;
    private final ConcurrentNavigableMap<Start, Piece> pieces = new ConcurrentSkipListMap<>();
    private long count;

    private record Start(long keyHigh, long keyLow, long number) implements Comparable<Start> {
        @Override
        public int compareTo(Start other) {
            int order = Long.compareUnsigned(keyHigh, other.keyHigh);
            if (order == 0) order = Long.compareUnsigned(keyLow, other.keyLow);
            return order != 0 ? order : Long.compare(number, other.number);
        }
    }

    /**
     * Numbers without a gap; another piece takes its place when one is added.
     *
     * @param state of its {@link PostingLists}
     */
    record Piece(long firstNumber, long state, boolean hasDefaultPartitionKey) {
        /** Exclusive. */
        long endNumber() {
            return firstNumber + PostingLists.count(state);
        }
    }

    SparseRangeMap(PostingLists postings) {
        this.postings = postings;
    }

    void put(long keyHigh, long keyLow, Piece piece) {
        if (pieces.put(new Start(keyHigh, keyLow, piece.firstNumber), piece) == null) count++;
    }

    /** The last piece of a series that does not begin after a number, or null. */
    @Nullable Piece upTo(long keyHigh, long keyLow, long number) {
        return pieces.isEmpty()
                ? null
                : ofSeries(pieces.floorEntry(new Start(keyHigh, keyLow, number)), keyHigh, keyLow);
    }

    /** The first piece of a series that begins after a number, or null. */
    @Nullable Piece after(long keyHigh, long keyLow, long number) {
        return ofSeries(pieces.higherEntry(new Start(keyHigh, keyLow, number)), keyHigh, keyLow);
    }

    private static @Nullable Piece ofSeries(
            Map.@Nullable Entry<Start, Piece> entry, long keyHigh, long keyLow) {
        return entry != null && entry.getKey().keyHigh == keyHigh && entry.getKey().keyLow == keyLow
                ? entry.getValue()
                : null;
    }

    long count() {
        return count;
    }

    long memoryBytes() {
        return count * PIECE_BYTES;
    }

    /** All pieces in ascending order. Only for a complete index. */
    SeriesCursor cursor(int segmentNumber) {
        Iterator<Map.Entry<Start, Piece>> entries = pieces.entrySet().iterator();
        return new SeriesCursor() {
            private Start start = new Start(0, 0, 0);
            private Piece piece = new Piece(0, 0, /* hasDefaultPartitionKey= */ false);

            @Override
            public boolean next() {
                if (!entries.hasNext()) return false;
                Map.Entry<Start, Piece> entry = entries.next();
                start = entry.getKey();
                piece = entry.getValue();
                return true;
            }

            @Override
            public long keyHigh() {
                return start.keyHigh;
            }

            @Override
            public long keyLow() {
                return start.keyLow;
            }

            @Override
            public long firstNumber() {
                return piece.firstNumber;
            }

            @Override
            public boolean hasDefaultPartitionKey() {
                return piece.hasDefaultPartitionKey;
            }

            @Override
            public int count() {
                return PostingLists.count(piece.state);
            }

            @Override
            public int segmentNumber() {
                return segmentNumber;
            }

            @Override
            public int units(int index) {
                return postings.get(piece.state, index);
            }
        };
    }
}
