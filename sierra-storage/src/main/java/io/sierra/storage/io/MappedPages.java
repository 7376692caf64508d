package io.sierra.storage.io;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import org.jspecify.annotations.Nullable;

/**
 * Reads of mapped files when the disk may refuse a page.
 *
 * <p>The JVM answers that with an {@link InternalError}, but compiled code does not stop for it: it
 * goes on with whatever was in its registers, and the error comes with the next call that leaves
 * Java, in whatever code that is. Nothing that was read may be trusted before such a call.
 *
 * <p>Checksums and {@link MemorySegment#mismatch} are not even prepared for it and end the process.
 * A copy is, so a byte of each page is copied first: readable pages are in memory then.
 */
public final class MappedPages {
    /** Size of the smallest pages that there are. */
    public static final int PAGE_BYTES = 4_096;

    /** Any byte that is rare in files. */
    private static final byte UNTOUCHED = (byte) 0xEE;

    private static final Object UNLOCKED = new Object();

    private MappedPages() {}

    /** Something that reads mapped files. */
    @FunctionalInterface
    public interface Read<T extends @Nullable Object> {
        /** Reads; what it returns may be nonsense if a page could not be read. */
        T run() throws IOException;
    }

    /**
     * Reads mapped files.
     *
     * @throws IOException also if a page could not be read, whatever the result was
     */
    public static <T extends @Nullable Object> T read(Read<T> read) throws IOException {
        try {
            try {
                return read.run();
            } finally {
                throwPendingError(); // also after an exception, which may rest on nonsense
            }
        } catch (InternalError e) {
            throw new IOException("I/O error while reading a memory-mapped file", e);
        }
    }

    /** Offset of the first page that begins here or later; a part may begin within a page. */
    public static long startOfPage(MemorySegment mapped, long offset) {
        return offset + (-(mapped.address() + offset) & (PAGE_BYTES - 1));
    }

    /**
     * Finds out whether pages can be read, before a checksum is made of them.
     *
     * @param mapped a mapped file, or a part of one
     * @param start offset in it
     * @param end exclusive
     * @param copy buffer of one byte, used for each page
     * @throws InternalError if a page cannot be read
     */
    public static void requireReadable(MemorySegment mapped, long start, long end, byte[] copy) {
        for (long at = start; at < end; at = startOfPage(mapped, at + 1)) {
            copy[0] = UNTOUCHED;
            MemorySegment.copy(mapped, ValueLayout.JAVA_BYTE, at, copy, 0, 1);
            if (copy[0] == UNTOUCHED) {
                throwPendingError(); // or the page has that byte
            }
        }
    }

    /**
     * Makes the JVM throw the error that it has held back.
     *
     * @throws InternalError if this thread has touched a page that could not be read
     */
    public static void throwPendingError() {
        boolean isHeld = Thread.holdsLock(UNLOCKED); // a quick call that leaves Java
        assert !isHeld;
    }
}
