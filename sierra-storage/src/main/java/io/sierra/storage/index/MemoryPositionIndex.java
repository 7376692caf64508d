package io.sierra.storage.index;

import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.index.SparseRangeMap.Range;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The in-memory form of a <i>position index</i>: maps each stream or partition (a <i>series</i>) to
 * the file offsets of its events, in order of their versions or sequences (<i>numbers</i>).
 *
 * <p>The upper key bits select a small hash table with linear probing, so that a resize moves few
 * entries. A slot is {@value #WORDS} longs: state, key high, key low and first number. The first
 * number's sign bit is set if all events use the stream's default partition key. The state holds
 * the count in its upper half and the {@link PostingLists} in its lower half, and is 0 in a free
 * slot.
 *
 * <p>The state is released last, so a reader that acquires it sees the key and all counted
 * postings. A resized table is filled before it is published, and the old table stays unchanged.
 * Numbers that follow lost or expired events are stored in a {@link SparseRangeMap}.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class MemoryPositionIndex {
    private static final int FIRST_CAPACITY = 4;
    private static final int WORDS = 4;

    /** Flag stored in the sign bit of a slot's first number, which is never negative. */
    private static final long DEFAULT_PARTITION_KEY = Long.MIN_VALUE;

    private static final VarHandle PAGE = MethodHandles.arrayElementVarHandle(Page[].class);
    private static final VarHandle WORD = MethodHandles.arrayElementVarHandle(long[].class);

    private final int pageBits;
    private final PostingLists postings;
    private final @Nullable Page[] pages;
    private final SparseRangeMap continuations;
    private long memoryBytes;
    private long count;
    private long postingCount;

    /** Creates an empty index with 2^{@code pageBits} pages; {@code pageBits} may be 0. */
    MemoryPositionIndex(int pageBits, PostingLists postings) {
        this.pageBits = pageBits;
        this.postings = postings;
        this.continuations = new SparseRangeMap(postings);
        this.pages = new @Nullable Page[1 << pageBits];
        this.memoryBytes = (long) pages.length * Integer.BYTES;
    }

    /**
     * Adds the next event of a series.
     *
     * @param hasDefaultPartitionKey recorded for a range only if true for all its events
     * @throws IllegalArgumentException if the number is a duplicate, or follows a forbidden gap
     */
    void add(
            long keyHigh,
            long keyLow,
            long number,
            boolean hasDefaultPartitionKey,
            int units,
            boolean allowGap) {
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
        Range last = continuations.upTo(keyHigh, keyLow, Long.MAX_VALUE);
        long state = page.state(slot);
        long expected =
                last != null
                        ? last.endNumber()
                        : page.firstNumber(slot) + PostingLists.count(state);
        if (number == expected && last == null) {
            if (!hasDefaultPartitionKey) page.clearDefaultPartitionKey(slot);
            page.setState(slot, postings.append(state, units));
            postingCount++;
        } else if (number == expected && last != null) {
            continuations.put(
                    keyHigh,
                    keyLow,
                    new Range(
                            last.firstNumber(),
                            postings.append(last.state(), units),
                            last.hasDefaultPartitionKey() && hasDefaultPartitionKey));
            postingCount++;
        } else if (number > expected && allowGap) {
            continuations.put(
                    keyHigh,
                    keyLow,
                    new Range(number, postings.start(units), hasDefaultPartitionKey));
        } else {
            throw new IllegalArgumentException(
                    "cannot index a version or sequence out of order: got number "
                            + number
                            + " in a series, expected "
                            + expected);
        }
    }

    /** Reads the first slot for a key, to load it into the CPU cache. */
    long touch(long keyHigh) {
        Page page = (Page) PAGE.getAcquire(pages, pageOf(keyHigh));
        return page == null ? 0 : page.state(page.firstSlot(keyHigh));
    }

    /** Returns a stream's last version or a partition's last sequence, or -1 if absent. */
    long lastNumber(long keyHigh, long keyLow) {
        Page page = (Page) PAGE.getAcquire(pages, pageOf(keyHigh));
        if (page == null) return -1;
        int slot = page.find(keyHigh, keyLow);
        if (slot < 0) return -1;
        Range last = continuations.upTo(keyHigh, keyLow, Long.MAX_VALUE);
        return (last != null
                        ? last.endNumber()
                        : page.firstNumber(slot) + PostingLists.count(page.state(slot)))
                - 1;
    }

    /**
     * Locates the numbers in [first, end), with the contract of {@link PositionIndexFile#locate}.
     */
    long locate(
            long keyHigh, long keyLow, long first, long end, int segmentNumber, long[] locations) {
        Page page = (Page) PAGE.getAcquire(pages, pageOf(keyHigh));
        if (page == null) return end;
        int slot = page.find(keyHigh, keyLow);
        long oldest = end;
        while (slot >= 0 && oldest > Math.max(first, page.firstNumber(slot))) {
            Range range = continuations.upTo(keyHigh, keyLow, oldest - 1);
            oldest = range != null ? range.firstNumber() : page.firstNumber(slot);
            long state = range != null ? range.state() : page.state(slot);
            long from = Math.max(first, oldest);
            long to = Math.min(end, oldest + PostingLists.count(state));
            for (long number = from; number < to; number++) {
                int units = postings.get(state, (int) (number - oldest));
                locations[(int) (number - first)] = FrameLocation.ofUnits(segmentNumber, units);
            }
        }
        return oldest;
    }

    /** Returns the last version or sequence up to {@code number}, or -1; fills {@code found}. */
    long lastNumberUpTo(
            long keyHigh, long keyLow, long number, int segmentNumber, FoundEvent found) {
        Page page = (Page) PAGE.getAcquire(pages, pageOf(keyHigh));
        if (page == null) return -1;
        int slot = page.find(keyHigh, keyLow);
        if (slot < 0 || page.firstNumber(slot) > number) return -1;
        Range range = continuations.upTo(keyHigh, keyLow, number);
        long first = range != null ? range.firstNumber() : page.firstNumber(slot);
        long state = range != null ? range.state() : page.state(slot);
        int count = PostingLists.count(state);
        long index = Math.min(number - first, count - 1);
        found.set(
                FrameLocation.ofUnits(segmentNumber, postings.get(state, (int) index)),
                range != null ? range.hasDefaultPartitionKey() : page.hasDefaultPartitionKey(slot),
                /* isSealed= */ false);
        found.setNumbersInSegment(first, count);
        return first + index;
    }

    /** Returns the lowest version or sequence from {@code number} on, or -1. */
    long firstNumberFrom(long keyHigh, long keyLow, long number) {
        Page page = (Page) PAGE.getAcquire(pages, pageOf(keyHigh));
        if (page == null) return -1;
        int slot = page.find(keyHigh, keyLow);
        if (slot < 0) return -1;
        // Read the next range first: if it exists, the writer has completed all earlier ranges.
        Range next = continuations.after(keyHigh, keyLow, number);
        Range range = continuations.upTo(keyHigh, keyLow, number);
        long first = range != null ? range.firstNumber() : page.firstNumber(slot);
        long state = range != null ? range.state() : page.state(slot);
        if (number < first + PostingLists.count(state)) return Math.max(first, number);
        return next == null ? -1 : next.firstNumber();
    }

    /** Returns the number of index entries: one per series, plus one per gap. */
    long count() {
        return count + continuations.count();
    }

    /** Returns the number of postings: one per event, except for the last event of each entry. */
    long postingCount() {
        return postingCount;
    }

    long memoryBytes() {
        return memoryBytes + continuations.memoryBytes();
    }

    /** Returns a sorted cursor over all entries. The index must no longer be written to. */
    PositionIndexCursor cursor(int segmentNumber) {
        PositionIndexCursor first = new MemoryPositionIndexCursor(pages, postings, segmentNumber);
        return continuations.count() == 0
                ? first
                : new MergingPositionIndexCursor(
                        List.of(first, continuations.cursor(segmentNumber)));
    }

    private int pageOf(long keyHigh) {
        // Shift in two steps, because Java treats a shift by 64 as a shift by 0.
        return (int) (keyHigh >>> 1 >>> (Long.SIZE - 1 - pageBits));
    }

    private Page grow(@Nullable Page old) {
        int capacity = old == null ? FIRST_CAPACITY : old.capacity() * 2;
        Page grown = new Page(capacity, pageBits);
        if (old != null) grown.putAll(old);
        memoryBytes += (long) WORDS * Long.BYTES * (capacity - (old == null ? 0 : old.capacity()));
        return grown;
    }

    /** A small open-addressing hash table. */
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
         * Returns the slot of a key, or {@code ~slot} of the free slot where it would be inserted.
         * Readers must not use a free slot, because the writer may fill it with another key.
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

        void clearDefaultPartitionKey(int slot) {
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
