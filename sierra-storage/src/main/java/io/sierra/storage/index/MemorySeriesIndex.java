package io.sierra.storage.index;

import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.index.SparseRangeMap.Piece;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Series (streams, or partitions) to the frame offsets of their events, in memory.
 *
 * <p>The upper bits of the key choose a small table with linear probing, so that growing moves few
 * entries at a time. A slot is {@value #WORDS} longs: state, key high, key low, first number, whose
 * sign bit is set if the partition key of all numbers is the stream's default one. The state holds
 * the count in its upper and the {@link PostingLists} in its lower half and is 0 in a free slot. It is
 * released after everything that it stands for, so a reader that acquires it sees the key and all
 * postings below the count. A grown table is filled before its reference is released; a reader of
 * the old one sees it unchanged.
 *
 * <p>After lost or expired numbers a series continues in {@link SparseRangeMap}.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class MemorySeriesIndex {
    private static final int FIRST_CAPACITY = 4;
    private static final int WORDS = 4;

    /** Bit of the word of a first number, which is never negative. */
    private static final long DEFAULT_PARTITION_KEY = Long.MIN_VALUE;

    private static final VarHandle PAGE = MethodHandles.arrayElementVarHandle(Page[].class);
    private static final VarHandle WORD = MethodHandles.arrayElementVarHandle(long[].class);

    private final int pageBits;
    private final PostingLists postings;
    private final @Nullable Page[] pages;
    private final SparseRangeMap later;
    private long memoryBytes;
    private long count;
    private long postingCount;

    /** Creates an empty table of 2^{@code pageBits} pages, which may be 0. */
    MemorySeriesIndex(int pageBits, PostingLists postings) {
        this.pageBits = pageBits;
        this.postings = postings;
        this.later = new SparseRangeMap(postings);
        this.pages = new @Nullable Page[1 << pageBits];
        this.memoryBytes = (long) pages.length * Integer.BYTES;
    }

    /**
     * Adds the next event of a series.
     *
     * @param hasDefaultPartitionKey kept if it is true for all numbers of a piece
     * @param mayBeBehindGap whether numbers may be missing before it
     * @throws IllegalArgumentException if the number does not follow the last one
     */
    void add(
            long keyHigh,
            long keyLow,
            long number,
            boolean hasDefaultPartitionKey,
            int units,
            boolean mayBeBehindGap) {
        int pageNumber = pageOf(keyHigh);
        Page page = pages[pageNumber];
        if (page == null || page.isFull()) {
            page = grow(page);
            PAGE.setRelease(pages, pageNumber, page);
        }
        int slot = page.find(keyHigh, keyLow);
        if (slot < 0) {
            long word = Page.firstNumberWord(number, hasDefaultPartitionKey);
            page.put(~slot, postings.start(units), keyHigh, keyLow, word);
            count++;
            return;
        }
        Piece last = later.upTo(keyHigh, keyLow, Long.MAX_VALUE);
        long state = page.state(slot);
        long expected =
                last != null ? last.endNumber() : page.firstNumber(slot) + PostingLists.count(state);
        if (number == expected && last == null) {
            if (!hasDefaultPartitionKey) page.forgetDefaultPartitionKey(slot);
            page.setState(slot, postings.append(state, units));
            postingCount++;
        } else if (number == expected && last != null) {
            later.put(
                    keyHigh,
                    keyLow,
                    new Piece(
                            last.firstNumber(),
                            postings.append(last.state(), units),
                            last.hasDefaultPartitionKey() && hasDefaultPartitionKey));
            postingCount++;
        } else if (number > expected && mayBeBehindGap) {
            later.put(
                    keyHigh,
                    keyLow,
                    new Piece(number, postings.start(units), hasDefaultPartitionKey));
        } else {
            throw new IllegalArgumentException(
                    "number " + number + " in a series, expected " + expected);
        }
    }

    /** Reads the first place of a search for a series, to bring it into the processor's caches. */
    long touch(long keyHigh) {
        Page page = (Page) PAGE.getAcquire(pages, pageOf(keyHigh));
        return page == null ? 0 : page.state(page.firstSlot(keyHigh));
    }

    /** Last number of a series, -1 if it is not here. */
    long lastNumber(long keyHigh, long keyLow) {
        Page page = (Page) PAGE.getAcquire(pages, pageOf(keyHigh));
        if (page == null) return -1;
        int slot = page.find(keyHigh, keyLow);
        if (slot < 0) return -1;
        Piece last = later.upTo(keyHigh, keyLow, Long.MAX_VALUE);
        return (last != null
                        ? last.endNumber()
                        : page.firstNumber(slot) + PostingLists.count(page.state(slot)))
                - 1;
    }

    /**
     * Locations of those numbers in a range that are here, as {@link SeriesIndexFile#locate}.
     *
     * @param segmentNumber that the events are in
     */
    long locate(
            long keyHigh, long keyLow, long first, long end, int segmentNumber, long[] locations) {
        Page page = (Page) PAGE.getAcquire(pages, pageOf(keyHigh));
        if (page == null) return end;
        int slot = page.find(keyHigh, keyLow);
        long oldest = end;
        while (slot >= 0 && oldest > Math.max(first, page.firstNumber(slot))) {
            Piece piece = later.upTo(keyHigh, keyLow, oldest - 1);
            oldest = piece != null ? piece.firstNumber() : page.firstNumber(slot);
            long state = piece != null ? piece.state() : page.state(slot);
            long from = Math.max(first, oldest);
            long to = Math.min(end, oldest + PostingLists.count(state));
            for (long number = from; number < to; number++) {
                int units = postings.get(state, (int) (number - oldest));
                locations[(int) (number - first)] = FrameLocation.ofUnits(segmentNumber, units);
            }
        }
        return oldest;
    }

    /**
     * The largest number of a series up to this one, -1 if it has none here.
     *
     * @param segmentNumber that the events are in
     * @param found takes its details
     */
    long lastNumberUpTo(
            long keyHigh, long keyLow, long number, int segmentNumber, FoundEvent found) {
        Page page = (Page) PAGE.getAcquire(pages, pageOf(keyHigh));
        if (page == null) return -1;
        int slot = page.find(keyHigh, keyLow);
        if (slot < 0 || page.firstNumber(slot) > number) return -1;
        Piece piece = later.upTo(keyHigh, keyLow, number);
        long first = piece != null ? piece.firstNumber() : page.firstNumber(slot);
        long state = piece != null ? piece.state() : page.state(slot);
        int count = PostingLists.count(state);
        long index = Math.min(number - first, count - 1);
        found.set(
                FrameLocation.ofUnits(segmentNumber, postings.get(state, (int) index)),
                piece != null ? piece.hasDefaultPartitionKey() : page.hasDefaultPartitionKey(slot),
                /* isSealed= */ false);
        found.setNumbersInSegment(first, count);
        return first + index;
    }

    /** The smallest number of a series from this one on, -1 if it has none here. */
    long firstNumberFrom(long keyHigh, long keyLow, long number) {
        Page page = (Page) PAGE.getAcquire(pages, pageOf(keyHigh));
        if (page == null) return -1;
        int slot = page.find(keyHigh, keyLow);
        if (slot < 0) return -1;
        // First: if there is a next piece, those before it are complete.
        Piece next = later.after(keyHigh, keyLow, number);
        Piece piece = later.upTo(keyHigh, keyLow, number);
        long first = piece != null ? piece.firstNumber() : page.firstNumber(slot);
        long state = piece != null ? piece.state() : page.state(slot);
        if (number < first + PostingLists.count(state)) return Math.max(first, number);
        return next == null ? -1 : next.firstNumber();
    }

    /** Number of pieces: one for each series unless numbers are lost. */
    long count() {
        return count + later.count();
    }

    /** Count of the numbers in all pieces, without the last one of each. */
    long postingCount() {
        return postingCount;
    }

    long memoryBytes() {
        return memoryBytes + later.memoryBytes();
    }

    /** Entries in ascending order. Only for a complete index. */
    SeriesCursor cursor(int segmentNumber) {
        SeriesCursor first = new MemorySeriesCursor(pages, postings, segmentNumber);
        return later.count() == 0
                ? first
                : new MergingSeriesCursor(List.of(first, later.cursor(segmentNumber)));
    }

    private int pageOf(long keyHigh) {
        // A shift by 64 is one by 0, hence two steps.
        return (int) (keyHigh >>> 1 >>> (Long.SIZE - 1 - pageBits));
    }

    private Page grow(@Nullable Page old) {
        int capacity = old == null ? FIRST_CAPACITY : old.capacity() * 2;
        Page grown = new Page(capacity, pageBits);
        if (old != null) grown.putAll(old);
        memoryBytes += (long) WORDS * Long.BYTES * (capacity - (old == null ? 0 : old.capacity()));
        return grown;
    }

    /** One small table. */
    static final class Page {
        final long[] words;
        private final int pageBits;
        private int size;

        Page(int capacity, int pageBits) {
            this.words = new long[capacity * WORDS];
            this.pageBits = pageBits;
        }

        int capacity() {
            return words.length / WORDS;
        }

        boolean isFull() {
            return size >= capacity() / 4 * 3;
        }

        /**
         * Slot of a key, or {@code ~slot} of the free one where it would go. Readers must not use
         * the free slot: it may belong to another key a moment later.
         */
        int find(long keyHigh, long keyLow) {
            int slot = firstSlot(keyHigh);
            while (state(slot) != 0) {
                if (keyHigh(slot) == keyHigh && keyLow(slot) == keyLow) {
                    return slot;
                }
                slot = next(slot);
            }
            return ~slot;
        }

        private int freeSlot(long keyHigh) {
            int slot = firstSlot(keyHigh);
            while (state(slot) != 0) slot = next(slot);
            return slot;
        }

        private int firstSlot(long keyHigh) {
            int bits = Integer.numberOfTrailingZeros(capacity());
            return (int) ((keyHigh << pageBits) >>> (Long.SIZE - bits));
        }

        private int next(int slot) {
            return (slot + 1) & (capacity() - 1);
        }

        void put(int slot, long state, long keyHigh, long keyLow, long firstNumberWord) {
            words[slot * WORDS + 1] = keyHigh;
            words[slot * WORDS + 2] = keyLow;
            words[slot * WORDS + 3] = firstNumberWord;
            setState(slot, state);
            size++;
        }

        void setState(int slot, long state) {
            WORD.setRelease(words, slot * WORDS, state);
        }

        void putAll(Page old) {

            for (int slot = 0; slot < old.capacity(); slot++) {
                long state = old.state(slot);
                if (state == 0) continue;
                long high = old.keyHigh(slot);
                long low = old.keyLow(slot);
                put(freeSlot(high), state, high, low, old.firstNumberWord(slot));
            }
        }

        long state(int slot) {
            return (long) WORD.getAcquire(words, slot * WORDS);
        }

        long keyHigh(int slot) {
            return words[slot * WORDS + 1];
        }

        long keyLow(int slot) {
            return words[slot * WORDS + 2];
        }

        long firstNumber(int slot) {
            return firstNumberWord(slot) & ~DEFAULT_PARTITION_KEY;
        }

        boolean hasDefaultPartitionKey(int slot) {
            return (firstNumberWord(slot) & DEFAULT_PARTITION_KEY) != 0;
        }

        void forgetDefaultPartitionKey(int slot) {
            if (hasDefaultPartitionKey(slot)) words[slot * WORDS + 3] = firstNumber(slot);
        }

        private long firstNumberWord(int slot) {
            return words[slot * WORDS + 3];
        }

        static long firstNumberWord(long firstNumber, boolean hasDefaultPartitionKey) {
            return hasDefaultPartitionKey ? firstNumber | DEFAULT_PARTITION_KEY : firstNumber;
        }

        int[] sortedSlots() {
            return HashSlotSorter.sort(words, WORDS, this::compare);
        }

        private int compare(int slot, int other) {
            int order = Long.compareUnsigned(keyHigh(slot), keyHigh(other));
            return order != 0 ? order : Long.compareUnsigned(keyLow(slot), keyLow(other));
        }
    }
}
