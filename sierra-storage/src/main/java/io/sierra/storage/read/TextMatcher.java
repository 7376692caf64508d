package io.sierra.storage.read;

/**
 * A streaming, {@linkplain CaseFolding case-insensitive} substring search in UTF-8, using the
 * linear-time Knuth-Morris-Pratt algorithm. Invalid UTF-8 matches nothing. Not thread-safe.
 */
final class TextMatcher {
    private static final int ASCII_END = 0x80;

    /** Smallest lead bytes of 2-, 3- and 4-byte UTF-8 sequences, and the exclusive upper bound. */
    private static final int LEAD_OF_TWO = 0xC2;

    private static final int LEAD_OF_THREE = 0xE0;
    private static final int LEAD_OF_FOUR = 0xF0;
    private static final int LEAD_END = 0xF5;

    /** Number of payload bits in a UTF-8 continuation byte. */
    private static final int CONTINUATION_BITS = 6;

    private static final int CONTINUATION_MASK = (1 << CONTINUATION_BITS) - 1;

    /** Minimum code point by number of continuation bytes; anything lower is an overlong form. */
    private static final int[] SMALLEST = {0, 0x80, 0x800, 0x1_0000};

    private final int[] pattern;

    /** The KMP failure function: for each prefix length, the length of its longest border. */
    private final int[] fallback;

    /** For each byte value, whether a match can start with it. Most bytes are skipped. */
    private final boolean[] mayBegin = new boolean[1 << Byte.SIZE];

    /** Length, in code points, of the prefix of {@link #pattern} that is currently matched. */
    private int matched;

    /** State of the UTF-8 decoder: the partial code point, and its number of missing bytes. */
    private int codePoint;

    private int missingBytes;
    private int smallest;

    private boolean sawBackslash;

    /** Creates a matcher for a non-empty text. */
    TextMatcher(String text) {
        pattern = CaseFolding.of(text);
        fallback = new int[pattern.length];
        for (int length = 2; length < pattern.length; length++) {
            fallback[length] = extendMatch(fallback[length - 1], pattern[length - 1]);
        }
        for (int first = 0; first < LEAD_END; first++) {
            mayBegin[first] = first < ASCII_END ? upper(first) == pattern[0] : first >= LEAD_OF_TWO;
        }
        mayBegin['\\'] = true;
    }

    /** Returns true if a backslash was consumed since the last call. */
    boolean takeSawBackslash() {
        boolean saw = sawBackslash;
        sawBackslash = false;
        return saw;
    }

    /** Discards the state of the current search. */
    void reset() {
        matched = 0;
        missingBytes = 0;
    }

    /** Consumes a chunk; returns true if a match ends in it. Call {@link #reset} after that. */
    boolean find(byte[] chunk, int length) {
        for (int at = 0; at < length; at++) {
            if (matched == 0 && missingBytes == 0) {
                at = nextCandidate(chunk, at, length);
            }
            if (at < length && consumeByte(Byte.toUnsignedInt(chunk[at]))) {
                return true;
            }
        }
        return false;
    }

    private int nextCandidate(byte[] chunk, int start, int end) {
        int at = start;
        while (at < end && !mayBegin[Byte.toUnsignedInt(chunk[at])]) {
            at++;
        }
        return at;
    }

    boolean consumeByte(int next) {
        if (missingBytes > 0) {
            if ((next & ~CONTINUATION_MASK) == ASCII_END) {
                codePoint = codePoint << CONTINUATION_BITS | (next & CONTINUATION_MASK);
                return --missingBytes == 0 && consumeSequence();
            }
            reset();
        }
        if (next < ASCII_END) {
            sawBackslash |= next == '\\';
            return consumeFolded(upper(next));
        }
        if (next < LEAD_OF_TWO || next >= LEAD_END) {
            reset();
        } else {
            missingBytes = next < LEAD_OF_THREE ? 1 : next < LEAD_OF_FOUR ? 2 : 3;
            codePoint = next & (CONTINUATION_MASK >> missingBytes);
            smallest = SMALLEST[missingBytes];
        }
        return false;
    }

    private boolean consumeSequence() {
        if (codePoint < smallest) {
            reset();
            return false;
        }
        return consumeCodePoint(codePoint);
    }

    boolean consumeCodePoint(int next) {
        if (next < ASCII_END) {
            return consumeByte(next);
        }
        String form = CaseFolding.full(next);
        if (form == null) {
            return consumeFolded(CaseFolding.simple(next));
        }
        for (int i = 0; i < form.length(); i++) {
            if (consumeFolded(form.charAt(i))) {
                return true;
            }
        }
        return false;
    }

    private boolean consumeFolded(int folded) {
        matched = extendMatch(matched, folded);
        return matched == pattern.length;
    }

    /** Returns the new match length after a character follows a match of the given length. */
    private int extendMatch(int length, int folded) {
        int kept = length;
        while (kept > 0 && pattern[kept] != folded) {
            kept = fallback[kept];
        }
        return pattern[kept] == folded ? kept + 1 : 0;
    }

    private static int upper(int ascii) {
        return 'a' <= ascii && ascii <= 'z' ? ascii - ('a' - 'A') : ascii;
    }
}
