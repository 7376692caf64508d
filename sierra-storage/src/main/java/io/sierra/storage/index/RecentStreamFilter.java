package io.sierra.storage.index;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * One filter of the streams in the newest tables. A look-up of a stream that does not exist yet
 * asks two lines of it instead of a line of each of these tables, and by themselves only the older
 * tables, which are few and long.
 *
 * <p>Memory is bounded: there are two {@link Half}s, and when the newer one is full the older one
 * is dropped. A table counts as covered only if it begins in one of them. All of its streams are
 * there then, since a {@link IndexSnapshot} gets a new table after the filter has got its streams, and
 * merges add none. The filter is never written to disk.
 *
 * @param newer takes the streams of new tables; null before the first one
 * @param older ends where the newer one begins
 */
record RecentStreamFilter(@Nullable Half newer, @Nullable Half older) {
    static final RecentStreamFilter NONE = new RecentStreamFilter(null, null);

    /** This filter after a table was added to that half, which may be the next one. */
    @SuppressWarnings("ReferenceEquality")
    RecentStreamFilter with(Half half) {
        return half == newer ? this : new RecentStreamFilter(half, newer);
    }

    /** Whether it has all streams of a table. */
    boolean covers(IndexTable table) {
        Half oldest = older == null ? newer : older;
        return oldest != null && table.position() >= oldest.start;
    }

    /** Whether a stream may be in the tables that it covers. */
    boolean mayContain(long keyHigh) {
        return (newer != null && newer.mayContain(keyHigh))
                || (older != null && older.mayContain(keyHigh));
    }

    /** Reads the lines of a stream, so that the processor waits for those of many together. */
    long touch(long keyHigh) {
        return (newer == null ? 0 : newer.touch(keyHigh))
                + (older == null ? 0 : older.touch(keyHigh));
    }

    /**
     * A blocked Bloom filter, for one writer at a time. Readers need no lock: bits are only added,
     * and those that matter to a reader were set before its snapshot was made.
     */
    static final class Half {
        /** Longs of a line, which is as long as a cache line. */
        private static final int LINE = 8;

        private static final int BITS_PER_KEY = 6;
        private static final int BIT_NUMBER_BITS = 9;
        private static final int BIT_NUMBER_MASK = (1 << BIT_NUMBER_BITS) - 1;

        /** Bits for each key when it is full: about one absent key in 200 passes then. */
        private static final int ROOM_PER_KEY = 12;

        /** {@link Part#position} of its first table. */
        private final long start;

        private final long[] words;
        private long keys;

        Half(long start, long bytes) {
            this.start = start;
            this.words = new long[(int) Math.max(1, bytes / Long.BYTES / LINE) * LINE];
        }

        /** Number of streams that so many bytes are made for. */
        static long capacityOf(long bytes) {
            return bytes * Byte.SIZE / ROOM_PER_KEY;
        }

        boolean isFull() {
            return keys >= capacityOf((long) words.length * Long.BYTES);
        }

        /** Adds streams; lines ascend with the keys, so this walks through the memory once. */
        void addAll(SeriesCursor streams) throws IOException {
            while (streams.next()) {
                long keyHigh = streams.keyHigh();
                int line = lineOf(keyHigh);
                long numbers = IndexHash.mix(keyHigh);
                long added = 0;
                for (int i = 0; i < BITS_PER_KEY; i++, numbers >>>= BIT_NUMBER_BITS) {
                    int bit = (int) numbers & BIT_NUMBER_MASK;
                    added |= ~words[line + bit / Long.SIZE] & 1L << bit;
                    words[line + bit / Long.SIZE] |= 1L << bit;
                }
                if (added != 0) keys++;
            }
        }

        private boolean mayContain(long keyHigh) {
            int line = lineOf(keyHigh);
            long numbers = IndexHash.mix(keyHigh);
            long all = 1;
            for (int i = 0; i < BITS_PER_KEY; i++, numbers >>>= BIT_NUMBER_BITS) {
                int bit = (int) numbers & BIT_NUMBER_MASK;
                all &= words[line + bit / Long.SIZE] >>> bit;
            }
            return all != 0;
        }

        private long touch(long keyHigh) {
            int line = lineOf(keyHigh);
            return words[line] + words[line + LINE - 1]; // an array begins within a cache line
        }

        private int lineOf(long keyHigh) {
            return (int) Math.unsignedMultiplyHigh(keyHigh, words.length / LINE) * LINE;
        }
    }
}
