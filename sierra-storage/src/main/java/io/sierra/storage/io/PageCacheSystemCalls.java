package io.sierra.storage.io;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * The system calls that query and control the page cache. Each method takes a <i>chunk</i>, a
 * page-aligned slice of a mapped file with at most 32 pages, and a bit mask of the chunk's pages.
 *
 * <p>The calls require Linux and native access. Elsewhere, the JDK's portable methods still read
 * only the selected pages, but one range at a time and without allowing safepoints.
 */
final class PageCacheSystemCalls {
    private static final int MADV_WILLNEED = 3;
    private static final int MADV_PAGEOUT = 21;
    private static final int MADV_POPULATE_READ = 22;

    static final int PAGE_SHIFT =
            Integer.numberOfTrailingZeros(
                    Math.max(MappedPageGuard.PAGE_BYTES, SystemCall.GETPAGESIZE.call(0, 0, 0, 0)));

    private PageCacheSystemCalls() {}

    /** Returns the subset of consecutive pages that is not in memory. Never reads from the disk. */
    static int missing(MemorySegment chunk, int pages) {
        MemorySegment range = slice(chunk, pages);
        if (!SystemCall.IS_AVAILABLE) {
            return range.isLoaded() ? 0 : pages;
        }
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment resident = arena.allocate(Integer.SIZE); // stays zero if the call fails
            SystemCall.MINCORE.call(range.address(), range.byteSize(), resident.address(), 0);
            int missing = 0;
            for (int i = 0; (long) i << PAGE_SHIFT < range.byteSize(); i++) {
                missing |= (~resident.get(JAVA_BYTE, i) & 1) << i;
            }
            return missing << Integer.numberOfTrailingZeros(pages);
        }
    }

    /** Starts reading pages, without the kernel's read-ahead and without waiting for them. */
    static void request(MemorySegment chunk, int pages) {
        advise(slice(chunk, pages), MADV_WILLNEED);
    }

    /** Waits for requested pages. Before Linux 5.14 the call fails, and the next access waits. */
    static void await(MemorySegment chunk, int pages) {
        if (SystemCall.IS_AVAILABLE) {
            advise(slice(chunk, pages), MADV_POPULATE_READ);
        } else {
            slice(chunk, pages).load();
        }
    }

    static void evict(MemorySegment chunk, int pages) {
        for (int left = pages; left != 0; ) {
            int firstRun = left & ~(left + Integer.lowestOneBit(left));
            advise(slice(chunk, firstRun), MADV_PAGEOUT);
            left &= ~firstRun;
        }
    }

    private static void advise(MemorySegment range, int advice) {
        SystemCall.MADVISE.call(range.address(), range.byteSize(), advice, 0);
    }

    /** Returns the range from the first to the last page of a mask that is not empty. */
    private static MemorySegment slice(MemorySegment chunk, int pages) {
        long start = (long) Integer.numberOfTrailingZeros(pages) << PAGE_SHIFT;
        long end = (long) (Integer.SIZE - Integer.numberOfLeadingZeros(pages)) << PAGE_SHIFT;
        return chunk.asSlice(start, Math.min(end, chunk.byteSize()) - start);
    }
}
