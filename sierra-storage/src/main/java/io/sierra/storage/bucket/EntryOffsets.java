package io.sierra.storage.bucket;

import io.sierra.storage.concurrent.OwnedBy;
import java.util.Arrays;
import java.util.Collections;
import org.agrona.collections.IntArrayList;
import org.agrona.collections.LongArrayList;

/**
 * File offsets of one partition's entries in a segment, by log index, in two bytes each. Offsets
 * ascend and are multiples of 8: an entry has its place within a page of 512 KiB, and a page is
 * noted once, with its first entry.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class EntryOffsets {
    private static final int ALIGNMENT_BITS = 3;
    private static final int PAGE_BITS = Character.SIZE + ALIGNMENT_BITS;

    /** Heap of the objects themselves, roughly. */
    private static final int FIXED_BYTES = 256;

    private final IntArrayList pages = new IntArrayList();

    /** Position in {@link #places} of the first entry of each of the {@link #pages}. */
    private final IntArrayList pageStarts = new IntArrayList();

    private char[] places = {};
    private int count;

    /** Positions of the frames that stand for several entries, and the last index of each. */
    private final IntArrayList runs = new IntArrayList();

    private final LongArrayList runEnds = new LongArrayList();

    private long firstIndex;

    /** Adds an entry; it replaces the one at its index and all after that. */
    void put(long logIndex, long fileOffset) {
        put(logIndex, logIndex, fileOffset);
    }

    /** The same for a frame that stands for all entries up to an index. */
    void put(long logIndex, long lastLogIndex, long fileOffset) {
        assert fileOffset % (1 << ALIGNMENT_BITS) == 0 : fileOffset;
        boolean isBehindGap = logIndex > endIndex(); // after lost entries
        if (logIndex < firstIndex || isBehindGap) {
            cutAt(0);
            firstIndex = logIndex;
        }
        cutBehind(logIndex - 1);
        int page = (int) (fileOffset >>> PAGE_BITS);
        if (pages.isEmpty() || pages.getInt(pages.size() - 1) != page) {
            pages.addInt(page);
            pageStarts.addInt(count);
        }
        if (count == places.length) {
            places = Arrays.copyOf(places, count + count / 4 + 16);
        }
        if (lastLogIndex > logIndex) {
            runs.addInt(count);
            runEnds.addLong(lastLogIndex);
        }
        places[count++] = (char) (fileOffset >>> ALIGNMENT_BITS);
    }

    /** Forgets the entries after this one. */
    void cutBehind(long logIndex) {
        if (logIndex + 1 < endIndex()) {
            cutAt(logIndex < firstIndex ? 0 : positionOf(logIndex) + 1);
        }
    }

    private void cutAt(int position) {
        count = position;
        while (!runs.isEmpty() && runs.getInt(runs.size() - 1) >= count) {
            runs.removeAt(runs.size() - 1);
            runEnds.removeAt(runEnds.size() - 1);
        }
        while (!pages.isEmpty() && pageStarts.getInt(pages.size() - 1) >= count) {
            pageStarts.removeAt(pages.size() - 1);
            pages.removeAt(pages.size() - 1);
        }
    }

    boolean has(long logIndex) {
        return logIndex >= firstIndex && logIndex < endIndex();
    }

    private long endIndex() {
        int last = runs.size() - 1;
        return last < 0 ? firstIndex + count : runEnds.getLong(last) + count - runs.getInt(last);
    }

    private int positionOf(long logIndex) {
        int found = Collections.binarySearch(runEnds, logIndex);
        int next = found >= 0 ? found : -found - 1;
        long position =
                next == 0
                        ? logIndex - firstIndex
                        : runs.getInt(next - 1) + logIndex - runEnds.getLong(next - 1);
        return (int) (next < runs.size() ? Math.min(position, runs.getInt(next)) : position);
    }

    /** Offset of an entry that it {@link #has}. */
    long fileOffset(long logIndex) {
        int position = positionOf(logIndex);
        int found = Collections.binarySearch(pageStarts, position);
        long page = pages.getInt(found >= 0 ? found : -found - 2);
        return (page << PAGE_BITS) | ((long) places[position] << ALIGNMENT_BITS);
    }

    long heapBytes() {
        return FIXED_BYTES
                + (long) places.length * Character.BYTES
                + (long) runs.capacity() * (Integer.BYTES + Long.BYTES)
                + 2L * pages.capacity() * Integer.BYTES;
    }
}
