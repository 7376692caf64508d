package io.sierra.storage.index;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory Bloom filter over the streams or ids of the newest index tables. A lookup of a new
 * key reads two cache lines here instead of one per table, and then probes only the few older
 * tables.
 *
 * <p>To bound memory, there are two {@link FilterHalf}s, and the older is dropped when the newer is
 * full. A table is covered only if it starts within one of them. The filter then has all its keys,
 * because keys are added before the table enters an {@link IndexView}, and merges add no keys.
 *
 * @param newer receives the keys of new tables; null until the first table is flushed
 * @param older covers the tables just before {@code newer}
 */
record RecentKeyBloomFilter(@Nullable FilterHalf newer, @Nullable FilterHalf older) {
    static final RecentKeyBloomFilter NONE = new RecentKeyBloomFilter(null, null);

    /** Returns a filter whose newer half is {@code half}, rotating the halves if necessary. */
    @SuppressWarnings("ReferenceEquality")
    RecentKeyBloomFilter with(FilterHalf half) {
        return half == newer ? this : new RecentKeyBloomFilter(half, newer);
    }

    /**
     * Returns the half for the keys of the table at a position: the newer half, or else a new one.
     */
    FilterHalf halfFor(long position, long bytes) {
        return newer == null || newer.isFull() ? new FilterHalf(position, bytes) : newer;
    }

    /** Returns true if the filter contains all keys of a table. */
    boolean covers(IndexTable table) {
        FilterHalf oldest = older == null ? newer : older;
        return oldest != null && table.position() >= oldest.start;
    }

    /** Returns false if the key is certainly absent from all covered tables. */
    boolean mayContain(long keyHigh) {
        return (newer != null && newer.mayContain(keyHigh))
                || (older != null && older.mayContain(keyHigh));
    }

    /** Reads a key's filter lines, so that the cache misses of many lookups overlap. */
    long touch(long keyHigh) {
        return (newer == null ? 0 : newer.touch(keyHigh))
                + (older == null ? 0 : older.touch(keyHigh));
    }

    /**
     * A blocked Bloom filter with a single writer. Readers need no lock, because bits are never
     * cleared, and the bits that a reader needs were set before its snapshot was created.
     */
    static final class FilterHalf {
        /** Number of longs in one filter line, which is one cache line. */
        private static final int LINE = 8;

        private static final int BITS_PER_KEY = 6;
        private static final int BIT_NUMBER_BITS = 9;
        private static final int BIT_NUMBER_MASK = (1 << BIT_NUMBER_BITS) - 1;

        /** Filter bits per key at full capacity, for a false positive rate of about 0.5%. */
        private static final int CAPACITY_BITS_PER_KEY = 12;

        /** {@link SegmentPart#position} of the first table that this half covers. */
        private final long start;

        private final long[] words;
        private long keys;

        FilterHalf(long start, long bytes) {
            this.start = start;
            this.words = new long[(int) Math.max(1, bytes / Long.BYTES / LINE) * LINE];
        }

        /** Returns the number of keys that a filter of the given size is meant to hold. */
        static long capacityOf(long bytes) {
            return bytes * Byte.SIZE / CAPACITY_BITS_PER_KEY;
        }

        boolean isFull() {
            return keys >= capacityOf((long) words.length * Long.BYTES);
        }

        /** Adds all streams of a cursor. Sorted keys fill the filter in one pass. */
        void addAll(PositionIndexCursor streams) throws IOException {
            while (streams.next()) {
                add(streams.keyHigh());
            }
        }

        void add(long keyHigh) {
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
            return words[line] + words[line + LINE - 1]; // unaligned: may span two cache lines
        }

        private int lineOf(long keyHigh) {
            return (int) Math.unsignedMultiplyHigh(keyHigh, words.length / LINE) * LINE;
        }
    }
}
