package io.sierra.storage.io;

import com.sun.management.OperatingSystemMXBean;
import java.lang.foreign.MemorySegment;
import java.lang.management.ManagementFactory;
import java.util.Queue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Keeps scans of a large store from displacing the working set. Of the pages that scans read from
 * the disk, only the most recent stay in the page cache. A store that fits into half the memory is
 * exempt, so that repeated scans find the store cached. Thread-safe.
 */
final class ScannedPageEvictor {
    private static final long MEMORY_BYTES = memoryBytes();
    private static final long WINDOW_BYTES = Math.clamp(MEMORY_BYTES / 16, 16 << 20, 2L << 30);

    private static final Queue<ScannedPages> RECENT =
            new LinkedBlockingQueue<>(
                    (int) (WINDOW_BYTES >> PageCacheSystemCalls.PAGE_SHIFT) / Integer.SIZE);

    private record ScannedPages(MemorySegment chunk, int pages) {}

    private ScannedPageEvictor() {}

    /** Returns the memory of the container or machine. */
    private static long memoryBytes() {
        try {
            return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
                    .getTotalMemorySize();
        } catch (LinkageError _) {
            return Long.MAX_VALUE; // an embedding application's runtime may lack the module
        }
    }

    /** Records pages of a chunk that were not cached before a scan requested them. */
    static void add(MemorySegment chunk, int pages) {
        if (FileMapping.totalBytes() <= MEMORY_BYTES / 2) {
            return;
        }
        ScannedPages scanned = new ScannedPages(chunk, pages);
        while (!RECENT.offer(scanned)) {
            ScannedPages oldest = RECENT.poll();
            // A concurrent unmapping is harmless, because eviction never changes any contents.
            if (oldest != null && oldest.chunk.scope().isAlive()) {
                PageCacheSystemCalls.evict(oldest.chunk, oldest.pages);
            }
        }
    }
}
