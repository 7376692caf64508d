package io.sierra.server.text;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Searches text for particular bytes, eight bytes at a time for speed. Each method returns the end
 * of the searched range if it finds nothing.
 */
public final class ByteSearch {
    private static final VarHandle LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final long ONES = 0x0101_0101_0101_0101L;
    private static final long SIGNS = 0x8080_8080_8080_8080L;

    private ByteSearch() {}

    /** Returns the index of the first byte that is not ASCII. */
    public static int indexOfNonAscii(byte[] text, int start, int end) {
        int at = start;
        while (at <= end - Long.BYTES && ((long) LONG.get(text, at) & SIGNS) == 0) {
            at += Long.BYTES;
        }
        while (at < end && text[at] >= 0) {
            at++;
        }
        return at;
    }

    public static int indexOfControlCharacter(byte[] text, int start, int end) {
        int at = start;
        while (at <= end - Long.BYTES && below((long) LONG.get(text, at), ' ') == 0) {
            at += Long.BYTES;
        }
        while (at < end && !isControl(text[at])) {
            at++;
        }
        return at;
    }

    /** Returns the index of the first control character, quote or backslash. */
    public static int indexOfJsonSpecial(byte[] text, int start, int end) {
        int at = start;
        for (; at <= end - Long.BYTES; at += Long.BYTES) {
            long word = (long) LONG.get(text, at);
            long found =
                    below(word, ' ')
                            | below(word ^ ('"' * ONES), 1)
                            | below(word ^ ('\\' * ONES), 1);
            if (found != 0) {
                return at + Long.numberOfTrailingZeros(found) / Byte.SIZE;
            }
        }
        while (at < end && !isControl(text[at]) && text[at] != '"' && text[at] != '\\') {
            at++;
        }
        return at;
    }

    /** Like {@link #indexOfJsonSpecial}, but also stops at a byte that is not ASCII. */
    public static int endOfPlainAscii(byte[] text, int start, int end) {
        int at = start;
        for (; at < end && at <= text.length - Long.BYTES; at += Long.BYTES) {
            long word = (long) LONG.get(text, at);
            long found =
                    (word
                                    | (word - ' ' * ONES)
                                    | ((word ^ ('"' * ONES)) - ONES)
                                    | ((word ^ ('\\' * ONES)) - ONES))
                            & SIGNS;
            if (found != 0) {
                return Math.min(end, at + (Long.numberOfTrailingZeros(found) >>> 3));
            }
        }
        while (at < end && text[at] >= ' ' && text[at] != '"' && text[at] != '\\') {
            at++;
        }
        return Math.min(end, at);
    }

    /** Returns the index of the first occurrence of an ASCII character. */
    public static int indexOf(char wanted, byte[] text, int start, int end) {
        int at = start;
        while (at <= end - Long.BYTES
                && below((long) LONG.get(text, at) ^ (wanted * ONES), 1) == 0) {
            at += Long.BYTES;
        }
        while (at < end && text[at] != wanted) {
            at++;
        }
        return at;
    }

    private static boolean isControl(byte character) {
        return character >= 0 && character < ' ';
    }

    /** Sets the sign bit of the first byte below an ASCII limit, and maybe of later bytes. */
    private static long below(long word, int limit) {
        return (word - limit * ONES) & ~word & SIGNS;
    }
}
