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
 * Pages of a mapped file on storage that may take long, or hang. A thread that waits for a page in
 * Java code cannot be stopped, so the next collection of garbage would make all threads wait with
 * it. Here it waits in a call to the system instead.
 *
 * <p>That takes Linux 5.14 and a program that allows native access; elsewhere nothing is fetched.
 * May be used from any thread.
 */
public final class SlowPages {
    private static final Logger LOG = LoggerFactory.getLogger(SlowPages.class);
    private static final int MADV_POPULATE_READ = 22;

    /** Time for which a fetched page is taken to be in memory. */
    private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final @Nullable Calls CALLS = Calls.find();

    private final MemorySegment mapped;
    private final long sinceNanos = System.nanoTime();

    /** One bit for each page. Threads may undo each other's bits, which costs a further call. */
    private final long[] fetched;

    private record Calls(MethodHandle madvise, int pageShift) {
        @SuppressWarnings("restricted")
        static @Nullable Calls find() {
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
                return new Calls(
                        linker.downcallHandle(
                                linker.defaultLookup().findOrThrow("madvise"),
                                FunctionDescriptor.of(JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT)),
                        Integer.numberOfTrailingZeros((int) pageSize.invokeExact()));
            } catch (Throwable e) {
                LOG.debug("pages are not fetched ahead", e);
                return null;
            }
        }

        boolean populate(long address, long lengthBytes) {
            try {
                return (int) madvise.invokeExact(address, lengthBytes, MADV_POPULATE_READ) == 0;
            } catch (Throwable e) {
                throw new IllegalStateException("madvise has failed", e);
            }
        }
    }

    /** Has fetched nothing of a file that is mapped from its first byte on. */
    SlowPages(MemorySegment mapped) {
        this.mapped = mapped;
        this.fetched = new long[(int) (mapped.byteSize() / MappedPages.PAGE_BYTES / Long.SIZE) + 1];
    }

    /** Whether the system may have dropped pages since they were fetched. */
    boolean isStale() {
        return System.nanoTime() - sinceNanos > FRESH_NANOS;
    }

    /**
     * Waits until bytes are in memory. A failure is left to whoever reads them.
     *
     * @param part of the file, which must stay mapped meanwhile
     * @param start offset in the part
     * @param lengthBytes may reach beyond its end
     */
    public void fetch(MemorySegment part, long start, long lengthBytes) {
        long end = Math.min(start + lengthBytes, part.byteSize());
        if (CALLS == null || !mapped.isMapped() || start < 0 || start >= end) {
            return;
        }
        int shift = CALLS.pageShift;
        long place = part.address() - mapped.address();
        long first = (place + start) >> shift;
        long last = (place + end - 1) >> shift;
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
