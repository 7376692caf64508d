package io.sierra.server.text;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A Redis glob pattern: {@code *} matches any text, {@code ?} one character, {@code [a-z]} and
 * {@code [^a-z]} a character class, and a backslash escapes the next character. Matching takes at
 * most pattern length times text length steps, and allocates nothing. The pattern is interpreted,
 * not compiled, so it takes no more memory than its text.
 */
public final class GlobPattern {
    private static final int CONTINUATION_BITS = 6;
    private static final int CONTINUATION_MASK = 0x3F;

    /** Longer than any stream id, so a longer prefix would select no fewer streams. */
    private static final int MAX_LITERAL_START_LENGTH = 256;

    private static final String SPECIAL = "*?[\\";
    private static final int NO_MATCH = -1;

    private final String pattern;
    private final byte[] literalStart;

    /** True if the pattern is {@link #literalStart} followed only by stars. */
    private final boolean isPrefix;

    private GlobPattern(String pattern) {
        this.pattern = pattern;
        int end = 0;
        while (end < Math.min(pattern.length(), MAX_LITERAL_START_LENGTH)
                && SPECIAL.indexOf(pattern.charAt(end)) < 0) {
            end = after(end);
        }
        this.literalStart = pattern.substring(0, end).getBytes(StandardCharsets.UTF_8);
        this.isPrefix = isAt(end, '*') && afterStars(end) == pattern.length();
    }

    /** Creates a pattern. Every text is valid: an unclosed bracket extends to the end. */
    public static GlobPattern of(String pattern) {
        return new GlobPattern(pattern);
    }

    /** Returns a UTF-8 prefix that all matches share. Callers must not modify the array. */
    public byte[] literalPrefix() {
        return literalStart;
    }

    /** Returns true if this is a {@code literal*} pattern matching all texts with this prefix. */
    public boolean matchesAllWithPrefix(byte[] prefix) {
        int length = literalStart.length;
        return isPrefix
                && prefix.length >= length
                && Arrays.equals(prefix, 0, length, literalStart, 0, length);
    }

    public boolean matches(String text) {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        return matches(utf8, utf8.length);
    }

    /** Returns true if the UTF-8 text in the first {@code length} bytes matches as a whole. */
    public boolean matches(byte[] utf8, int length) {
        int index = 0;
        int position = 0;
        int starEnd = NO_MATCH;
        int starPosition = 0;
        while (position < length) {
            if (isAt(index, '*')) {
                index = afterStars(index);
                starEnd = index;
                starPosition = position;
                continue;
            }
            index = accept(index, codePoint(utf8, position, length));
            if (index != NO_MATCH) {
                position = next(utf8, position, length);
            } else if (starEnd != NO_MATCH) {
                index = starEnd;
                starPosition = next(utf8, starPosition, length);
                position = starPosition;
            } else {
                return false;
            }
        }
        return afterStars(index) == pattern.length();
    }

    /** Returns the end of the pattern element at {@code index} if it accepts the character. */
    private int accept(int index, int codePoint) {
        if (index == pattern.length()) {
            return NO_MATCH;
        }
        if (isAt(index, '[')) {
            return acceptOneOf(index + 1, codePoint);
        }
        int literal = unescaped(index);
        return isAt(index, '?') || pattern.codePointAt(literal) == codePoint
                ? after(literal)
                : NO_MATCH;
    }

    private int acceptOneOf(int start, int codePoint) {
        boolean isNegated = isAt(start, '^');
        boolean isIn = false;
        int index = isNegated ? start + 1 : start;
        while (index < pattern.length() && !isAt(index, ']')) {
            int first = pattern.codePointAt(unescaped(index));
            int last = first;
            index = after(unescaped(index));
            if (index + 1 < pattern.length() && isAt(index, '-') && !isAt(index + 1, ']')) {
                last = pattern.codePointAt(unescaped(index + 1));
                index = after(unescaped(index + 1));
            }
            isIn |= Math.min(first, last) <= codePoint && codePoint <= Math.max(first, last);
        }
        return isIn == isNegated ? NO_MATCH : Math.min(index + 1, pattern.length());
    }

    /** Skips a backslash at {@code index}. A trailing backslash stands for itself. */
    private int unescaped(int index) {
        return isAt(index, '\\') && index + 1 < pattern.length() ? index + 1 : index;
    }

    private boolean isAt(int index, char wanted) {
        return index < pattern.length() && pattern.charAt(index) == wanted;
    }

    private int after(int index) {
        return index + Character.charCount(pattern.codePointAt(index));
    }

    private int afterStars(int index) {
        int end = index;
        while (isAt(end, '*')) {
            end++;
        }
        return end;
    }

    /** Returns the offset of the character after the character at {@code position}. */
    private static int next(byte[] utf8, int position, int length) {
        int next = position + 1;
        while (next < length && isContinuation(utf8[next])) {
            next++;
        }
        return next;
    }

    private static int codePoint(byte[] utf8, int position, int length) {
        int first = utf8[position];
        if (first >= 0) {
            return first;
        }
        int end = next(utf8, position, length);
        int codePoint = first & (CONTINUATION_MASK >>> (end - position - 1));
        for (int i = position + 1; i < end; i++) {
            codePoint = (codePoint << CONTINUATION_BITS) | (utf8[i] & CONTINUATION_MASK);
        }
        return codePoint;
    }

    private static boolean isContinuation(byte b) {
        return (b & ~CONTINUATION_MASK) == (byte) 0x80;
    }
}
