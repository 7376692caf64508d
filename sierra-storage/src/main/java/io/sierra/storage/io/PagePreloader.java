package io.sierra.storage.io;

import java.lang.foreign.MemorySegment;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Loads the pages of a memory-mapped file from disk before they are accessed, to avoid page faults.
 * Thread-safe.
 *
 * <p>A page fault in Java code has two drawbacks. The kernel reads the device's whole read-ahead
 * window around the page. And the thread cannot reach a safepoint, so a hanging disk would stall
 * all threads at the next garbage collection. This class reads only the needed pages, and waits for
 * them in a system call.
 *
 * <p>{@code MADV_RANDOM} would also disable read-ahead, but makes recent kernels ignore the
 * mapping's accesses when they choose pages to evict.
 */
public final class PagePreloader {
    /** A chunk has 32 pages. The kernel truncates a request that exceeds its read-ahead window. */
    private static final int CHUNK_SHIFT = PageCacheSystemCalls.PAGE_SHIFT + 5;

    private static final int ALL_PAGES = -1;
    private static final int READ_AHEAD_CHUNKS = Math.max(1, (1 << 20) >> CHUNK_SHIFT);

    private final MemorySegment mapped;

    /** False for the files of an in-memory device. */
    private final boolean isEnabled;

    /** The key of the file's first chunk in the {@link PageResidencyCache}. */
    private final long firstKey;

    /** 1 or -1 to read ahead in that direction, or 0 for random access. */
    private final int direction;

    private final boolean trustsMincore;

    /** Creates a loader for random access to a file that is mapped from its first byte. */
    public PagePreloader(MemorySegment mapped) {
        this(
                mapped,
                ThreadLocalRandom.current().nextLong(),
                /* direction= */ 0,
                /* trustsMincore= */ true);
    }

    private PagePreloader(
            MemorySegment mapped, long firstKey, int direction, boolean trustsMincore) {
        this.mapped = mapped;
        // Without asynchronous requests, the kernel's read-ahead serves a scan better.
        this.isEnabled = mapped.isMapped() && (SystemCall.IS_AVAILABLE || direction == 0);
        this.firstKey = firstKey;
        this.direction = direction;
        this.trustsMincore = trustsMincore;
    }

    /**
     * Returns a loader for a scan of the same file. The loader reads ahead, within the {@link
     * ScannedPageEvictor}.
     */
    public PagePreloader forSequentialScan(boolean isBackwards) {
        return new PagePreloader(mapped, firstKey, isBackwards ? -1 : 1, trustsMincore);
    }

    /**
     * Returns a sequential loader for a file that may belong to another user, as on a network
     * mount. The kernel reports all pages of such a file as resident, unless the process may write
     * the file.
     */
    public PagePreloader forColdStorage(boolean isBackwards) {
        return new PagePreloader(
                mapped, firstKey, isBackwards ? -1 : 1, /* trustsMincore= */ false);
    }

    /** Discards outdated knowledge of resident pages. Call before each series of accesses. */
    public static void invalidateResidencyCache() {
        PageResidencyCache.expire(System.nanoTime());
    }

    /** Returns true if one thread can keep many disk reads in flight on this platform. */
    public static boolean supportsConcurrentReads() {
        return SystemCall.IS_AVAILABLE;
    }

    /** Returns true if reads are going to the disk, so that requesting pages early pays off. */
    public static boolean hasRecentMisses() {
        return PageResidencyCache.hasMisses();
    }

    /**
     * Blocks until a range of {@code part}, a slice of the mapped file, is in memory. The range is
     * clamped to the slice, which must stay mapped. Errors are left to the subsequent read.
     */
    public void fetch(MemorySegment part, long start, long lengthBytes) {
        if (isEnabled && start >= 0) {
            long partOffset = part.address() - mapped.address();
            fetch(partOffset + start, partOffset + Math.min(start + lengthBytes, part.byteSize()));
        }
    }

    /** Blocks until a range of the file is in memory. The range is clamped to the file. */
    public void fetch(long start, long end) {
        if (!checkOrStartFetch(start, end)) {
            await(Math.max(0, start), Math.min(end, mapped.byteSize()));
        }
    }

    /** Returns true if a range of the file is in memory, and otherwise starts reading the range. */
    public boolean checkOrStartFetch(long start, long end) {
        return !isEnabled
                || isKnownResident(start, end)
                || requestChunks(Math.max(0, start), Math.min(end, mapped.byteSize()));
    }

    /** The fast path, for a range of at most two pages. */
    private boolean isKnownResident(long start, long end) {
        long first = start >> PageCacheSystemCalls.PAGE_SHIFT;
        long last = (end - 1) >> PageCacheSystemCalls.PAGE_SHIFT;
        return isKnownResident(first)
                && (last == first || (last == first + 1 && isKnownResident(last)));
    }

    private boolean isKnownResident(long page) {
        // An int shift uses only the low five bits, which are the page's index in its chunk.
        return ((int) stateOf(page >> (CHUNK_SHIFT - PageCacheSystemCalls.PAGE_SHIFT)) >> (int) page
                        & 1)
                != 0;
    }

    private boolean requestChunks(long start, long end) {
        invalidateResidencyCache();
        boolean isResident = true;
        for (long chunk = start >> CHUNK_SHIFT;
                start < end && chunk << CHUNK_SHIFT < end;
                chunk++) {
            isResident &= requestPages(chunk, pagesOf(chunk, start, end));
        }
        return isResident;
    }

    private boolean requestPages(long chunk, int wanted) {
        long state = stateOf(chunk);
        if ((wanted & ~(int) state) == 0) {
            return true;
        }
        if (direction != 0 && (state & PageResidencyCache.READ_AHEAD) != 0) {
            // The window ends at a multiple of its size, so that requests reach the disk in bursts.
            readAhead(
                    chunk,
                    2 * READ_AHEAD_CHUNKS - Math.floorMod(direction * chunk, READ_AHEAD_CHUNKS));
            return false;
        }
        MemorySegment bytes = bytesOf(chunk);
        int examined = state == PageResidencyCache.UNKNOWN ? ALL_PAGES : wanted;
        int missing = trustsMincore ? PageCacheSystemCalls.missing(bytes, examined) : examined;
        // Where pages are missing, others may be about to be evicted, unless they are used now.
        PageResidencyCache.add(
                firstKey + chunk,
                PageResidencyCache.EXAMINED,
                missing == 0 ? examined : wanted & ~missing);
        if ((missing & wanted) == 0) {
            return true;
        }
        PageResidencyCache.recordMiss();
        if (direction == 0) {
            PageCacheSystemCalls.request(bytes, wanted);
        } else {
            readAhead(chunk, 1); // the window grows if the scan reaches the next chunk
        }
        return false;
    }

    /** Requests a chunk and the next {@code count} chunks of the scan. */
    private void readAhead(long first, int count) {
        for (int i = 0; i <= count; i++) {
            long chunk = first + (long) i * direction;
            if (chunk >= 0
                    && chunk << CHUNK_SHIFT < mapped.byteSize()
                    && (stateOf(chunk) & PageResidencyCache.READ_AHEAD) == 0) {
                PageResidencyCache.add(firstKey + chunk, PageResidencyCache.READ_AHEAD, 0);
                requestForScan(bytesOf(chunk));
            }
        }
    }

    private static void requestForScan(MemorySegment chunk) {
        int missing = PageCacheSystemCalls.missing(chunk, ALL_PAGES);
        if (missing == 0) {
            return;
        }
        PageCacheSystemCalls.request(chunk, missing);
        ScannedPageEvictor.add(chunk, missing);
    }

    private void await(long start, long end) {
        for (long chunk = start >> CHUNK_SHIFT; chunk << CHUNK_SHIFT < end; chunk++) {
            boolean isWhole =
                    direction != 0 && (stateOf(chunk) & PageResidencyCache.READ_AHEAD) != 0;
            int pages = isWhole ? ALL_PAGES : pagesOf(chunk, start, end);
            PageCacheSystemCalls.await(bytesOf(chunk), pages);
            PageResidencyCache.add(firstKey + chunk, PageResidencyCache.EXAMINED, pages);
        }
    }

    private long stateOf(long chunk) {
        return PageResidencyCache.stateOf(firstKey + chunk);
    }

    private MemorySegment bytesOf(long chunk) {
        long start = chunk << CHUNK_SHIFT;
        return mapped.asSlice(start, Math.min(1L << CHUNK_SHIFT, mapped.byteSize() - start));
    }

    /** Returns the mask of a chunk's pages that overlap a range of the file. */
    private static int pagesOf(long chunk, long start, long end) {
        long offset = chunk << CHUNK_SHIFT;
        long first = Math.max(0, start - offset) >> PageCacheSystemCalls.PAGE_SHIFT;
        long last =
                Math.min(Integer.SIZE - 1, (end - 1 - offset) >> PageCacheSystemCalls.PAGE_SHIFT);
        return (int) ((2L << last) - (1L << first));
    }
}
