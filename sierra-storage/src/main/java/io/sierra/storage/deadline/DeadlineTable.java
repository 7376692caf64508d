package io.sierra.storage.deadline;

import io.sierra.storage.read.ListedStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The pending deadlines of one partition, as of the sequence {@link #end}: a hash table with linear
 * probing, from 64 bits of a stream's index key to the due time and the sequence of the record. The
 * table only says where to look, and may hold finished deadlines. Not thread-safe.
 *
 * <p>A full table drops its later half. It is then complete only before its {@link #horizon}.
 */
final class DeadlineTable {
    /** Upper bound of the heap per entry: 20 bytes per slot, at a load of at least 64%. */
    static final int BYTES_PER_ENTRY = 32;

    static final long NEVER = Long.MAX_VALUE;

    private static final int SLOT_BYTES = 2 * Long.BYTES + Integer.BYTES;
    private static final int BLOCK_SLOTS = 64;
    private static final int HIGH_SEQUENCE_BITS = 19;

    record Entry(long key, long dueMillis, long sequence) {}

    private final int maxSize;

    /** The key in each slot, or 0. */
    private long[] keys = {};

    /** The due time in each slot, followed by the high bits of the sequence. */
    private long[] times = {};

    private int[] lowSequences = {};

    /** A lower bound of the due times in each block of slots. */
    private long[] blockMinimums = {};

    private int size;

    /** The block at which the next search starts, so that failing entries cannot starve others. */
    private int nextBlock;

    /** Exclusive end of the sequences that the table reflects. */
    long end;

    /** No dropped deadline is due before this time. */
    long horizon = NEVER;

    /** The table omits the deadlines that were set before this time, because they are held. */
    long heldBeforeMillis;

    /** A record stream that could not be read. If set, the table may lack any deadline. */
    @Nullable ListedStream unreadable;

    private long dropped;

    DeadlineTable(int maxSize) {
        this.maxSize = maxSize;
    }

    int size() {
        return size;
    }

    /** Returns the number of deadlines, assuming that all dropped ones are still pending. */
    long pending() {
        return size + dropped;
    }

    /** Returns the entry of a stream, with the due time {@link #NEVER} if there is none. */
    Entry get(long key) {
        int slot = size == 0 ? -1 : slotOf(key);
        return slot < 0 || keys[slot] == 0 ? new Entry(key, NEVER, -1) : entryAt(slot);
    }

    void put(long key, long dueMillis, long sequence) {
        if (size >= maxSize) {
            dropLaterHalf();
        }
        if (size >= keys.length / 5 * 4) {
            rehash(size, NEVER, 0);
        }
        int slot = slotOf(key);
        size += keys[slot] == 0 ? 1 : 0;
        long time = dueMillis << HIGH_SEQUENCE_BITS | sequence >>> Integer.SIZE;
        set(slot, storedKey(key), time, (int) sequence);
    }

    /** Removes the entry of a stream if its record precedes the given sequence. */
    void remove(long key, long beforeSequence) {
        int gap = size == 0 ? -1 : slotOf(key);
        if (gap < 0 || keys[gap] == 0 || sequenceAt(gap) >= beforeSequence) {
            return;
        }
        for (int slot = next(gap); keys[slot] != 0; slot = next(slot)) {
            int fromHome = Math.floorMod(slot - homeOf(keys[slot]), keys.length);
            if (fromHome >= Math.floorMod(slot - gap, keys.length)) {
                set(gap, keys[slot], times[slot], lowSequences[slot]);
                gap = slot;
            }
        }
        keys[gap] = 0;
        if (--size < (keys.length - BLOCK_SLOTS) / 4) {
            rehash(size, NEVER, 0);
        }
    }

    /** Returns the earliest due time in the table, or {@link #NEVER}. */
    long earliest() {
        long earliest = NEVER;
        for (int block = 0; block < blockMinimums.length; block++) {
            if (blockMinimums[block] < earliest) {
                long minimum = NEVER;
                for (int slot = block * BLOCK_SLOTS; slot < (block + 1) * BLOCK_SLOTS; slot++) {
                    minimum = keys[slot] == 0 ? minimum : Math.min(minimum, dueAt(slot));
                }
                blockMinimums[block] = minimum;
                earliest = Math.min(earliest, minimum);
            }
        }
        return earliest;
    }

    /**
     * Returns up to {@code limit} entries that are due, sorted by due time. After rounds that fired
     * nothing, it picks them at random, so that failing entries cannot starve later ones.
     */
    List<Entry> due(long nowMillis, int limit, long failedRounds) {
        List<Entry> due = new ArrayList<>();
        for (int i = 0; i < blockMinimums.length && due.size() < limit; i++) {
            nextBlock = (nextBlock + 1) % blockMinimums.length;
            int endSlot = blockMinimums[nextBlock] <= nowMillis ? (nextBlock + 1) * BLOCK_SLOTS : 0;
            for (int slot = nextBlock * BLOCK_SLOTS; slot < endSlot; slot++) {
                if (keys[slot] != 0 && dueAt(slot) <= nowMillis) {
                    due.add(entryAt(slot));
                }
            }
        }
        due.sort(Comparator.comparingLong(Entry::dueMillis).thenComparingLong(Entry::sequence));
        if (failedRounds > 0 && due.size() > limit) {
            Collections.shuffle(due, new SplittableRandom(failedRounds));
        }
        return due.subList(0, Math.min(limit, due.size()));
    }

    private void dropLaterHalf() {
        long[] sorted = usedSlots().mapToLong(this::dueAt).sorted().toArray();
        int kept = size / 2;
        long median = sorted[kept];
        horizon = Math.min(horizon, median);
        dropped += size - kept;
        rehash(kept, median, Arrays.stream(sorted, 0, kept).filter(due -> due == median).count());
    }

    /** Resizes the table, keeping the entries before a due time and some at exactly that time. */
    private void rehash(int expectedSize, long endMillis, long keptAtEnd) {
        long[] oldKeys = keys;
        long[] oldTimes = times;
        int[] oldSequences = lowSequences;
        blockMinimums = new long[(int) (expectedSize * 25L / 16 / BLOCK_SLOTS) + 1];
        Arrays.fill(blockMinimums, NEVER);
        keys = new long[blockMinimums.length * BLOCK_SLOTS];
        times = new long[keys.length];
        lowSequences = new int[keys.length];
        size = 0;
        long ties = 0;
        for (int slot = 0; slot < oldKeys.length; slot++) {
            long due = oldTimes[slot] >>> HIGH_SEQUENCE_BITS;
            if (oldKeys[slot] != 0
                    && (due < endMillis || (due == endMillis && ties++ < keptAtEnd))) {
                set(slotOf(oldKeys[slot]), oldKeys[slot], oldTimes[slot], oldSequences[slot]);
                size++;
            }
        }
    }

    private void set(int slot, long key, long time, int lowSequence) {
        keys[slot] = key;
        times[slot] = time;
        lowSequences[slot] = lowSequence;
        int block = slot / BLOCK_SLOTS;
        blockMinimums[block] = Math.min(blockMinimums[block], dueAt(slot));
    }

    /** Returns the slot that holds the key, or else the free slot where it belongs. */
    private int slotOf(long key) {
        long stored = storedKey(key);
        int slot = homeOf(stored);
        while (keys[slot] != 0 && keys[slot] != stored) {
            slot = next(slot);
        }
        return slot;
    }

    private static long storedKey(long key) {
        return key == 0 ? 1 : key;
    }

    private int homeOf(long key) {
        return (int) Math.unsignedMultiplyHigh(key * 0x9E37_79B9_7F4A_7C15L, keys.length);
    }

    private int next(int slot) {
        return slot + 1 == keys.length ? 0 : slot + 1;
    }

    private long dueAt(int slot) {
        return times[slot] >>> HIGH_SEQUENCE_BITS;
    }

    private long sequenceAt(int slot) {
        long high = times[slot] & ((1L << HIGH_SEQUENCE_BITS) - 1);
        return high << Integer.SIZE | Integer.toUnsignedLong(lowSequences[slot]);
    }

    private Entry entryAt(int slot) {
        return new Entry(keys[slot], dueAt(slot), sequenceAt(slot));
    }

    private IntStream usedSlots() {
        return IntStream.range(0, keys.length).filter(slot -> keys[slot] != 0);
    }

    ByteBuffer encode() {
        ByteBuffer out = ByteBuffer.allocate(3 * Long.BYTES + size * SLOT_BYTES);
        out.putLong(end).putLong(horizon).putLong(dropped);
        usedSlots()
                .forEach(slot ->
                        out.putLong(keys[slot]).putLong(times[slot]).putInt(lowSequences[slot]));
        return out.flip();
    }

    /** Decodes a table, which must have at most {@code maxSize} entries. */
    static DeadlineTable decode(ByteBuffer in, int maxSize) {
        DeadlineTable table = new DeadlineTable(maxSize);
        table.end = in.getLong();
        table.horizon = in.getLong();
        table.dropped = in.getLong();
        if (in.hasRemaining()) {
            table.rehash(in.remaining() / SLOT_BYTES, NEVER, 0);
        }
        for (; in.hasRemaining(); table.size++) {
            long key = in.getLong();
            table.set(table.slotOf(key), key, in.getLong(), in.getInt());
        }
        return table;
    }

    static long maxEncodedBytes(int maxSize) {
        return 3 * Long.BYTES + (long) maxSize * SLOT_BYTES;
    }
}
