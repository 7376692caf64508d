package io.sierra.storage.io;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import org.jspecify.annotations.Nullable;

/**
 * Helpers for reading memory-mapped files safely when a page may be unreadable.
 *
 * <p>The JVM reports an unreadable page with an {@link InternalError}, but asynchronously: compiled
 * code continues with garbage values until the next call that leaves Java. Data read from a mapping
 * must not be trusted before such a call.
 *
 * <p>Checksum intrinsics and {@link MemorySegment#mismatch} crash the JVM on an unreadable page. A
 * copy does not, so one byte of each page is copied first, which also loads the page.
 */
public final class MappedPageGuard {
    /** The smallest page size of any supported platform. */
    public static final int PAGE_BYTES = 4_096;

    /** A sentinel that shows whether a copy took place; any rare byte value would do. */
    private static final byte UNTOUCHED = (byte) 0xEE;

    private static final Object UNLOCKED = new Object();

    private MappedPageGuard() {}

    /** An operation that reads mapped files. */
    @FunctionalInterface
    public interface Read<T extends @Nullable Object> {
        /** Runs the operation, whose result may be garbage if a page was unreadable. */
        T run() throws IOException;
    }

    /** Runs an operation on mapped files, and throws an IOException if a page was unreadable. */
    public static <T extends @Nullable Object> T read(Read<T> read) throws IOException {
        try {
            try {
                return read.run();
            } finally {
                throwPendingError(); // even after an exception, which garbage may have caused
            }
        } catch (InternalError e) {
            throw new IOException("I/O error while reading a memory-mapped file", e);
        }
    }

    /** Rounds an offset up to a page boundary. The segment itself need not be page-aligned. */
    public static long alignUpToPage(MemorySegment mapped, long offset) {
        return offset + (-(mapped.address() + offset) & (PAGE_BYTES - 1));
    }

    /**
     * Checks that the pages in [start, end) of a mapping are readable, before they are checksummed.
     *
     * @param copy a one-byte scratch buffer
     * @throws InternalError if a page cannot be read
     */
    public static void requireReadable(MemorySegment mapped, long start, long end, byte[] copy) {
        for (long at = start; at < end; at = alignUpToPage(mapped, at + 1)) {
            copy[0] = UNTOUCHED;
            MemorySegment.copy(mapped, ValueLayout.JAVA_BYTE, at, copy, 0, 1);
            if (copy[0] == UNTOUCHED) {
                throwPendingError(); // returns if the page really has that byte
            }
        }
    }

    /** Throws the deferred {@link InternalError} if this thread has touched an unreadable page. */
    public static void throwPendingError() {
        boolean isHeld = Thread.holdsLock(UNLOCKED); // a cheap call that leaves Java
        assert !isHeld;
    }
}
