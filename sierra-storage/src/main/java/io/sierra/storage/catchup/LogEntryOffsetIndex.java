package io.sierra.storage.catchup;

import java.util.Arrays;
import java.util.Collections;
import org.agrona.collections.IntArrayList;
import org.agrona.collections.LongArrayList;

/**
 * Maps the log indexes of one partition to file offsets in a segment, in two bytes per entry.
 * Offsets ascend and are multiples of 8, so each entry stores only its offset within a 512 KiB
 * page, and each page is recorded once with its first entry.
 */
public final class LogEntryOffsetIndex {
    private static final int ALIGNMENT_BITS = 3;
    private static final int PAGE_BITS = Character.SIZE + ALIGNMENT_BITS;

    /** Approximate heap overhead of an empty instance. */
    private static final int FIXED_BYTES = 256;

    private final IntArrayList pages = new IntArrayList();

    /** For each of the {@link #pages}, the index of its first entry in {@link #pageOffsets}. */
    private final IntArrayList pageStarts = new IntArrayList();

    private char[] pageOffsets = {};
    private int count;

    /** Positions of multi-entry frames; {@link #runEnds} has their last log indexes. */
    private final IntArrayList runs = new IntArrayList();

    private final LongArrayList runEnds = new LongArrayList();

    private long firstIndex;

    /**
     * Adds a frame that covers all entries from {@code logIndex} to {@code lastLogIndex}, replacing
     * all entries at or after {@code logIndex}.
     */
    public void put(long logIndex, long lastLogIndex, long fileOffset) {
        assert fileOffset % (1 << ALIGNMENT_BITS) == 0 : fileOffset;
        boolean followsGap = logIndex > endIndex(); // entries were lost
        if (logIndex < firstIndex || followsGap) {
            truncateAt(0);
            firstIndex = logIndex;
        }
        truncateAfter(logIndex - 1);
        int page = (int) (fileOffset >>> PAGE_BITS);
        if (pages.isEmpty() || pages.getInt(pages.size() - 1) != page) {
            pages.addInt(page);
            pageStarts.addInt(count);
        }
        if (count == pageOffsets.length) {
            pageOffsets = Arrays.copyOf(pageOffsets, count + count / 4 + 16);
        }
        if (lastLogIndex > logIndex) {
            runs.addInt(count);
            runEnds.addLong(lastLogIndex);
        }
        pageOffsets[count++] = (char) (fileOffset >>> ALIGNMENT_BITS);
    }

    void truncateAfter(long logIndex) {
        if (logIndex + 1 < endIndex()) {
            truncateAt(logIndex < firstIndex ? 0 : positionOf(logIndex) + 1);
        }
    }

    private void truncateAt(int position) {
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

    public boolean contains(long logIndex) {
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

    /** Returns the file offset of an entry for which {@link #contains} is true. */
    public long fileOffset(long logIndex) {
        return fileOffsets(logIndex, logIndex, 1)[0];
    }

    /** Returns the offsets of the frames from an existing entry up to {@code lastIndex}. */
    public long[] fileOffsets(long logIndex, long lastIndex, int maxCount) {
        int first = positionOf(logIndex);
        int last = positionOf(Math.min(lastIndex, endIndex() - 1));
        int found = Collections.binarySearch(pageStarts, first);
        int page = found >= 0 ? found : -found - 2;
        long[] offsets = new long[Math.min(last + 1 - first, maxCount)];
        for (int i = 0; i < offsets.length; i++) {
            if (page + 1 < pageStarts.size() && pageStarts.getInt(page + 1) == first + i) {
                page++;
            }
            offsets[i] =
                    ((long) pages.getInt(page) << PAGE_BITS)
                            | ((long) pageOffsets[first + i] << ALIGNMENT_BITS);
        }
        return offsets;
    }

    long heapBytes() {
        return FIXED_BYTES
                + (long) pageOffsets.length * Character.BYTES
                + (long) runs.capacity() * (Integer.BYTES + Long.BYTES)
                + 2L * pages.capacity() * Integer.BYTES;
    }
}
