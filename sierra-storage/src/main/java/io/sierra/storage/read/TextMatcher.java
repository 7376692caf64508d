package io.sierra.storage.read;

/**
 * Finds a text in UTF-8 that comes in pieces, {@linkplain CaseFolding whatever its case}. Bytes
 * that are no UTF-8 match nothing. Looks at each byte once, so that no text makes it slow (Knuth,
 * Morris and Pratt, 1977). For one thread.
 */
final class TextMatcher {
    private static final int ASCII_END = 0x80;

    /** Smallest first bytes of characters of two, three and four bytes, and their end. */
    private static final int LEAD_OF_TWO = 0xC2;

    private static final int LEAD_OF_THREE = 0xE0;
    private static final int LEAD_OF_FOUR = 0xF0;
    private static final int LEAD_END = 0xF5;

    /** Bits of a character in each byte after its first. */
    private static final int CONTINUATION_BITS = 6;

    private static final int CONTINUATION_MASK = (1 << CONTINUATION_BITS) - 1;

    /** Smallest code points by the number of further bytes; smaller ones have a shorter form. */
    private static final int[] SMALLEST = {0, 0x80, 0x800, 0x1_0000};

    private final int[] wanted;

    /** By the length of a match that fails: the length of its longest end that begins the text. */
    private final int[] fallback;

    /** Whether a match can begin with a byte. Most cannot, and cost nothing but this look. */
    private final boolean[] mayBegin = new boolean[1 << Byte.SIZE];

    /** Number of code points of {@link #wanted} that the bytes so far end with. */
    private int matched;

    /** The character that is being decoded, and how many of its bytes are still to come. */
    private int codePoint;

    private int missingBytes;
    private int smallest;

    /** A matcher of a text that is not empty. */
    TextMatcher(String text) {
        wanted = CaseFolding.of(text);
        fallback = new int[wanted.length];
        for (int length = 2; length < wanted.length; length++) {
            fallback[length] = longer(fallback[length - 1], wanted[length - 1]);
        }
        for (int first = 0; first < LEAD_END; first++) {
            mayBegin[first] = first < ASCII_END ? upper(first) == wanted[0] : first >= LEAD_OF_TWO;
        }
    }

    /** Forgets the pieces so far. */
    void reset() {
        matched = 0;
        missingBytes = 0;
    }

    /** Takes the next piece; true if the text ends in it, and {@link #reset} has to follow. */
    boolean find(byte[] piece, int length) {
        for (int at = 0; at < length; at++) {
            if (matched == 0 && missingBytes == 0) {
                at = nextBeginning(piece, at, length);
            }
            if (at < length && takeByte(Byte.toUnsignedInt(piece[at]))) {
                return true;
            }
        }
        return false;
    }

    private int nextBeginning(byte[] piece, int start, int end) {
        int at = start;
        while (at < end && !mayBegin[Byte.toUnsignedInt(piece[at])]) {
            at++;
        }
        return at;
    }

    private boolean takeByte(int next) {
        if (missingBytes > 0) {
            if ((next & ~CONTINUATION_MASK) == ASCII_END) {
                codePoint = codePoint << CONTINUATION_BITS | (next & CONTINUATION_MASK);
                return --missingBytes == 0 && takeCharacter();
            }
            reset();
        }
        if (next < ASCII_END) {
            return takeFolded(upper(next));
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

    private boolean takeCharacter() {
        if (codePoint < smallest) {
            reset();
            return false;
        }
        String form = CaseFolding.full(codePoint);
        if (form == null) {
            return takeFolded(CaseFolding.simple(codePoint));
        }
        for (int i = 0; i < form.length(); i++) {
            if (takeFolded(form.charAt(i))) {
                return true;
            }
        }
        return false;
    }

    private boolean takeFolded(int folded) {
        matched = longer(matched, folded);
        return matched == wanted.length;
    }

    /** Length of the match if a character follows one of this length. */
    private int longer(int length, int folded) {
        int kept = length;
        while (kept > 0 && wanted[kept] != folded) {
            kept = fallback[kept];
        }
        return wanted[kept] == folded ? kept + 1 : 0;
    }

    private static int upper(int ascii) {
        return 'a' <= ascii && ascii <= 'z' ? ascii - ('a' - 'A') : ascii;
    }
}
