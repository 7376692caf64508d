package io.sierra.storage.index;

import io.sierra.storage.concurrent.OwnedBy;
import io.sierra.storage.concurrent.Published;
import java.util.Arrays;

/**
 * Allocates many small int arrays inside shared pages, each identified by an int address.
 *
 * <p>A reader that obtains an address through an acquiring read sees the page, and every value
 * written before the address was published.
 */
@OwnedBy(OwnedBy.Role.BUCKET)
final class IntArena {
    private static final int PAGE_BITS = 14;
    private static final int PAGE_LENGTH = 1 << PAGE_BITS;
    private static final int OFFSET_MASK = PAGE_LENGTH - 1;

    @Published private volatile int[][] pages = new int[4][];
    private int pageCount;
    private int usedInLastPage = PAGE_LENGTH;
    private long allocatedInts;

    /** Allocates a zeroed array and returns its address. An oversized array gets its own page. */
    int allocate(int length) {
        if (length > PAGE_LENGTH - usedInLastPage) addPage(Math.max(PAGE_LENGTH, length));
        int address = (pageCount - 1) << PAGE_BITS | usedInLastPage;
        usedInLastPage = length > PAGE_LENGTH ? PAGE_LENGTH : usedInLastPage + length;
        return address;
    }

    int get(int address, int index) {
        return pages[address >>> PAGE_BITS][(address & OFFSET_MASK) + index];
    }

    void set(int address, int index, int value) {
        pages[address >>> PAGE_BITS][(address & OFFSET_MASK) + index] = value;
    }

    void copy(int from, int to, int length) {
        int[][] all = pages;
        System.arraycopy(
                all[from >>> PAGE_BITS],
                from & OFFSET_MASK,
                all[to >>> PAGE_BITS],
                to & OFFSET_MASK,
                length);
    }

    long memoryBytes() {
        return allocatedInts * Integer.BYTES;
    }

    private void addPage(int length) {
        int[][] all = pages;
        if (pageCount == all.length) all = Arrays.copyOf(all, pageCount * 2);
        all[pageCount++] = new int[length];
        pages = all;
        usedInLastPage = 0;
        allocatedInts += length;
    }
}
