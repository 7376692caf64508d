package io.sierra.storage.io;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Preloads pages of a file that is mapped from slow or hanging storage. Thread-safe.
 *
 * <p>A thread that blocks on a page fault in Java code cannot reach a safepoint, so the next
 * garbage collection would stall all threads. This class blocks in {@code madvise} instead. It
 * requires Linux 5.14 and native access, and otherwise does nothing.
 */
public final class SlowPages {
    private static final Logger LOG = LoggerFactory.getLogger(SlowPages.class);
    private static final int MADV_POPULATE_READ = 22;

    /** How long a fetched page is assumed to stay in memory. */
    private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final @Nullable NativeCalls CALLS = NativeCalls.find();

    private final MemorySegment mapped;
    private final long sinceNanos = System.nanoTime();

    /** One bit per fetched page. A race may lose a bit, which only costs another system call. */
    private final long[] fetched;

    private record NativeCalls(MethodHandle madvise, int pageShift) {
        @SuppressWarnings("restricted")
        static @Nullable NativeCalls find() {
            if (!System.getProperty("os.name", "").equals("Linux")
                    || !SlowPages.class.getModule().isNativeAccessEnabled()) {
                return null;
            }
            try {
                Linker linker = Linker.nativeLinker();
                MethodHandle pageSize =
                        linker.downcallHandle(
                                linker.defaultLookup().findOrThrow("getpagesize"),
                                FunctionDescriptor.of(JAVA_INT));
                return new NativeCalls(
                        linker.downcallHandle(
                                linker.defaultLookup().findOrThrow("madvise"),
                                FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT)),
                        Integer.numberOfTrailingZeros((int) pageSize.invokeExact()));
            } catch (Throwable e) {
                LOG.debug("madvise is unavailable, so mapped pages are not prefetched", e);
                return null;
            }
        }

        boolean populate(long address, long lengthBytes) {
            try {
                return (int) madvise.invokeExact(address, lengthBytes, MADV_POPULATE_READ) == 0;
            } catch (Throwable e) {
                throw new IllegalStateException(
                        "the madvise call to prefetch mapped pages failed", e);
            }
        }
    }

    /** Creates a loader for a file that is mapped from its first byte. */
    SlowPages(MemorySegment mapped) {
        this.mapped = mapped;
        this.fetched = new long[(int) (mapped.byteSize() / MappedPages.PAGE_BYTES / Long.SIZE) + 1];
    }

    /** Returns true if the OS may have evicted the fetched pages by now. */
    boolean isStale() {
        return System.nanoTime() - sinceNanos > FRESH_NANOS;
    }

    /**
     * Blocks until a range of {@code part}, a slice of the mapped file, is in memory. The range is
     * clamped to the slice, which must stay mapped. Errors are left to the subsequent read.
     */
    public void fetch(MemorySegment part, long start, long lengthBytes) {
        long end = Math.min(start + lengthBytes, part.byteSize());
        if (CALLS == null || !mapped.isMapped() || start < 0 || start >= end) {
            return;
        }
        int shift = CALLS.pageShift;
        long partOffset = part.address() - mapped.address();
        long first = (partOffset + start) >> shift;
        long last = (partOffset + end - 1) >> shift;
        while (first <= last && (fetched[(int) (first / Long.SIZE)] & 1L << first) != 0) {
            first++;
        }
        if (first <= last
                && CALLS.populate(
                        mapped.address() + (first << shift), (last + 1 - first) << shift)) {
            for (long page = first; page <= last; page++) {
                fetched[(int) (page / Long.SIZE)] |= 1L << page;
            }
        }
    }
}
