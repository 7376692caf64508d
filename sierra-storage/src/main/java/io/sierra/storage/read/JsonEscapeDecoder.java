package io.sierra.storage.read;

import java.util.HexFormat;

/** Passes one value to a {@link TextMatcher}, with its JSON escapes decoded. Not thread-safe. */
final class JsonEscapeDecoder {
    private static final String ESCAPES = "\"\\/bfnrt";
    private static final String ESCAPED = "\"\\/\b\f\n\r\t";

    private final TextMatcher matcher;
    private boolean isAfterBackslash;
    private int missingDigits;

    /** The UTF-16 unit of the current escape, and that of a directly preceding escape. */
    private char unit;

    private char previousUnit;

    JsonEscapeDecoder(TextMatcher matcher) {
        this.matcher = matcher;
    }

    /** Consumes a chunk; returns true if a match ends in it. */
    boolean find(byte[] chunk, int length) {
        for (int at = 0; at < length; at++) {
            if (consume(Byte.toUnsignedInt(chunk[at]))) {
                return true;
            }
        }
        return false;
    }

    private boolean consume(int next) {
        if (missingDigits > 0 && HexFormat.isHexDigit(next)) {
            unit = (char) (unit << 4 | HexFormat.fromHexDigit(next));
            return --missingDigits == 0 && consumeUnit();
        }
        boolean isEscaped = isAfterBackslash;
        int index = isEscaped ? ESCAPES.indexOf(next) : -1;
        if (missingDigits > 0 || (isEscaped && index < 0 && next != 'u')) {
            matcher.reset(); // no match spans an invalid escape
        }
        isAfterBackslash = !isEscaped && next == '\\';
        missingDigits = isEscaped && next == 'u' ? 4 : 0;
        if (isAfterBackslash || missingDigits > 0) {
            return false;
        }
        previousUnit = 0;
        return matcher.consumeByte(index < 0 ? next : ESCAPED.charAt(index));
    }

    private boolean consumeUnit() {
        int codePoint =
                Character.isSurrogatePair(previousUnit, unit)
                        ? Character.toCodePoint(previousUnit, unit)
                        : unit;
        previousUnit = unit;
        return !Character.isHighSurrogate(unit) && matcher.consumeCodePoint(codePoint);
    }
}
