package io.sierra.storage.index;

import java.nio.ByteBuffer;

/**
 * One cache line of an index file's blocked Bloom filter, which also stores the index of the line's
 * first entry. See docs/reference/index-format.md#bloom-filter for the bit layout.
 *
 * <p>The upper bits of a key's hash select its line, so sorted keys fill the lines in order. The
 * filter can therefore be written sequentially without buffering, and a key that passes is searched
 * for only among the roughly {@value #KEYS_PER_LINE} entries of its line. At 16 bits per key, the
 * false positive rate is about 0.1%.
 */
final class BloomFilterCacheLine {
    static final int LENGTH = 64;
    static final int BITS_PER_KEY = 7;

    private static final int KEYS_PER_LINE = 28;
    private static final int LONGS = LENGTH / Long.BYTES - 1;
    private static final int BIT_COUNT = LONGS * Long.SIZE;
    private static final int FIRST_ENTRY_OFFSET = LONGS * Long.BYTES;
    private static final int BIT_NUMBER_BITS = 9;
    private static final int BIT_NUMBER_MASK = (1 << BIT_NUMBER_BITS) - 1;
    private static final long SECOND_HASH = 0xD6E8_FEB8_6659_FD93L;

    private final long[] bits = new long[LONGS];

    /** Returns the number of filter lines, at least 1, needed for a number of keys. */
    static long countFor(long keys) {
        return Math.max(1, Math.ceilDiv(keys, KEYS_PER_LINE));
    }

    static long number(long hash, long lineCount) {
        return Math.unsignedMultiplyHigh(hash, lineCount);
    }

    /** Interpolates a key's index among the {@code entries} entries of its filter line. */
    static long expectedEntry(long hash, long lineCount, long entries) {
        long partOfLine = hash * lineCount; // fraction of the line, in units of 2^-64
        return Math.unsignedMultiplyHigh(partOfLine, entries);
    }

    void add(long hash) {
        long numbers = bitNumbers(hash);
        for (int i = 0; i < BITS_PER_KEY; i++, numbers >>>= BIT_NUMBER_BITS) {
            int number = bitNumber(numbers);
            bits[number / Long.SIZE] |= 1L << number;
        }
    }

    /** Writes this line to a little-endian buffer, and clears the line. */
    void drainTo(ByteBuffer buffer, long firstEntry) {
        for (int i = 0; i < LONGS; i++) {
            buffer.putLong(bits[i]);
            bits[i] = 0;
        }
        buffer.putLong(firstEntry);
    }

    /** Returns the index of the first entry that belongs to this filter line or a later line. */
    static long firstEntry(IndexFile file, long linePosition) {
        return file.longAt(linePosition + FIRST_ENTRY_OFFSET);
    }

    /** Returns true if the line at an {@link IndexFile#position} has all bits of a hash set. */
    static boolean mayContain(IndexFile file, long linePosition, long hash) {
        long numbers = bitNumbers(hash);
        for (int i = 0; i < BITS_PER_KEY; i++, numbers >>>= BIT_NUMBER_BITS) {
            int number = bitNumber(numbers);
            long word = file.longAt(linePosition + (long) number / Long.SIZE * Long.BYTES);
            if ((word & (1L << number)) == 0) return false;
        }
        return true;
    }

    /** Returns the value, 0 or 1, of the first bit that {@link #mayContain} would test. */
    static long firstBit(IndexFile file, long linePosition, long hash) {
        int number = bitNumber(bitNumbers(hash));
        long word = file.longAt(linePosition + (long) number / Long.SIZE * Long.BYTES);
        return (word >>> number) & 1;
    }

    private static int bitNumber(long numbers) {
        return (((int) numbers & BIT_NUMBER_MASK) * BIT_COUNT) >>> BIT_NUMBER_BITS;
    }

    private static long bitNumbers(long hash) {
        return IndexHash.mix(hash ^ SECOND_HASH);
    }
}
