package io.sierra.storage.bucket;

import io.sierra.storage.concurrent.OwnedBy;
import java.util.Arrays;
import java.util.Collections;
import org.agrona.collections.IntArrayList;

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
    private long firstIndex;

    /** Adds an entry; it replaces the one at its index and all after that. */
    void put(long logIndex, long fileOffset) {
        assert fileOffset % (1 << ALIGNMENT_BITS) == 0 : fileOffset;
        boolean isBehindGap = logIndex > firstIndex + count; // after lost entries
        if (logIndex < firstIndex || isBehindGap) {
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
        places[count++] = (char) (fileOffset >>> ALIGNMENT_BITS);
    }

    /** Forgets the entries after this one. */
    void cutBehind(long logIndex) {
        count = Math.clamp(logIndex + 1 - firstIndex, 0, count);
        while (!pages.isEmpty() && pageStarts.getInt(pages.size() - 1) >= count) {
            pageStarts.removeAt(pages.size() - 1);
            pages.removeAt(pages.size() - 1);
        }
    }

    boolean has(long logIndex) {
        return logIndex >= firstIndex && logIndex < firstIndex + count;
    }

    /** Offset of an entry that it {@link #has}. */
    long fileOffset(long logIndex) {
        int position = (int) (logIndex - firstIndex);
        int found = Collections.binarySearch(pageStarts, position);
        long page = pages.getInt(found >= 0 ? found : -found - 2);
        return (page << PAGE_BITS) | ((long) places[position] << ALIGNMENT_BITS);
    }

    long heapBytes() {
        return FIXED_BYTES
                + (long) places.length * Character.BYTES
                + 2L * pages.capacity() * Integer.BYTES;
    }
}
