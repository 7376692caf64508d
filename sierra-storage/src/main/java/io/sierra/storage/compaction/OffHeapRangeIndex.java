package io.sierra.storage.compaction;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * An off-heap index that maps a key and a range of numbers to a value, for example to find the
 * tombstone that covers a stream version. It keeps its entries in a {@link OffHeapRecordList}, and
 * needs only a fixed amount of heap. Only searches may be concurrent.
 *
 * <p>The entries of a hash slot form a list, newest first. Each entry also summarizes a group of
 * itself and the entries that follow it, so that a search can skip the group. Groups have 1, 3, 7,
 * … entries, as in a skew-binary list. A search takes logarithmic time if the ranges were added in
 * about ascending order, as the tombstones of one stream are.
 */
final class OffHeapRangeIndex implements AutoCloseable {
    private static final long NONE = -1;

    private final OffHeapRecordList space;
    private final long[] newest;

    /** Receives the values that a search finds. */
    interface Visitor {
        /** Returns true to end the search. */
        boolean isWanted(long value) throws IOException;
    }

    /** A range with inclusive bounds. */
    record Range(long first, long last) {
        static final Range ALL = new Range(Long.MIN_VALUE, Long.MAX_VALUE);

        boolean overlaps(Range other) {
            return first <= other.last && other.first <= last;
        }

        Range extendedTo(Range other) {
            return new Range(Math.min(first, other.first), Math.max(last, other.last));
        }
    }

    /**
     * Consecutive entries: their number, a range that contains theirs, and the entry after them.
     */
    private record Group(long size, Range range, long next) {}

    private record Entry(long key, Range range, long value, long next, Group group) {
        private static final int BYTES = 9 * Long.BYTES;

        static Entry decode(ByteBuffer in) {
            return new Entry(
                    in.getLong(),
                    new Range(in.getLong(), in.getLong()),
                    in.getLong(),
                    in.getLong(),
                    new Group(in.getLong(), new Range(in.getLong(), in.getLong()), in.getLong()));
        }

        byte[] encode() {
            ByteBuffer out = ByteBuffer.allocate(BYTES);
            out.putLong(key).putLong(range.first).putLong(range.last).putLong(value).putLong(next);
            out.putLong(group.size).putLong(group.range.first).putLong(group.range.last);
            return out.putLong(group.next).array();
        }
    }

    /** Creates an empty index, which owns the space. */
    OffHeapRangeIndex(OffHeapRecordList space, int slots) {
        this.space = space;
        this.newest = new long[slots];
        Arrays.fill(newest, NONE);
    }

    void add(long key, Range range, long value) throws IOException {
        long next = newest[slotOf(key)];
        Entry entry = new Entry(key, range, value, next, groupOf(range, next));
        newest[slotOf(key)] = space.append(entry.encode());
    }

    /** A new entry's group includes the next two groups if these have the same size. */
    private Group groupOf(Range range, long next) throws IOException {
        Group first = next == NONE ? null : read(next).group;
        Group second = first == null || first.next == NONE ? null : read(first.next).group;
        if (first == null || second == null || first.size != second.size) {
            return new Group(1, range, next);
        }
        return new Group(
                1 + first.size + second.size,
                range.extendedTo(first.range).extendedTo(second.range),
                second.next);
    }

    /** Visits the key's values whose ranges overlap a range. Returns true if one was wanted. */
    boolean search(long key, Range range, Visitor visitor) throws IOException {
        long address = newest[slotOf(key)];
        while (address != NONE) {
            Entry entry = read(address);
            if (entry.key == key && entry.range.overlaps(range) && visitor.isWanted(entry.value)) {
                return true;
            }
            address = entry.group.range.overlaps(range) ? entry.next : entry.group.next;
        }
        return false;
    }

    private Entry read(long address) throws IOException {
        return Entry.decode(space.read(address));
    }

    private int slotOf(long key) {
        return Math.floorMod(Long.hashCode(key), newest.length);
    }

    @Override
    public void close() {
        space.close();
    }
}
