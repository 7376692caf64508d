package io.sierra.server.text;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Parses UUIDs that are hyphenated, in braces, prefixed with {@code urn:uuid:}, or 32 plain digits.
 * Case and surrounding whitespace are ignored, and any version and variant is accepted.
 */
public final class UuidParser {
    private static final int HYPHENATED_LENGTH = 36;
    private static final int PLAIN_LENGTH = 32;

    /** Maximum input length, including surrounding whitespace. */
    private static final int MAX_LENGTH = 1024;

    private static final String URN_PREFIX = "urn:uuid:";

    /** The value of each hexadecimal digit, indexed by its unsigned byte, or else -1. */
    private static final byte[] DIGITS = new byte[256];

    static {
        for (int c = 0; c < DIGITS.length; c++) {
            DIGITS[c] = (byte) (HexFormat.isHexDigit(c) ? HexFormat.fromHexDigit(c) : -1);
        }
    }

    private UuidParser() {}

    public static @Nullable UUID parse(byte[] text) {
        if (text.length == HYPHENATED_LENGTH) {
            UUID uuid = hyphenated(text, 0);
            if (uuid != null) {
                return uuid;
            }
        }
        if (text.length > MAX_LENGTH) {
            return null;
        }
        String trimmed = trim(new String(text, StandardCharsets.UTF_8));
        byte[] rest = trimmed.getBytes(StandardCharsets.UTF_8);
        return switch (rest.length) {
            case PLAIN_LENGTH -> groups(rest, 0, 0);
            case HYPHENATED_LENGTH -> hyphenated(rest, 0);
            case HYPHENATED_LENGTH + 2 ->
                    trimmed.startsWith("{") && trimmed.endsWith("}") ? hyphenated(rest, 1) : null;
            case HYPHENATED_LENGTH + 9 ->
                    trimmed.startsWith(URN_PREFIX) ? hyphenated(rest, URN_PREFIX.length()) : null;
            default -> null;
        };
    }

    private static @Nullable UUID hyphenated(byte[] text, int start) {
        boolean hasHyphens =
                text[start + 8] == '-'
                        && text[start + 13] == '-'
                        && text[start + 18] == '-'
                        && text[start + 23] == '-';
        return hasHyphens ? groups(text, start, 1) : null;
    }

    /** Parses five digit groups, {@code gap} characters apart; null if a digit is invalid. */
    private static @Nullable UUID groups(byte[] text, int start, int gap) {
        long first = number(text, start, 8);
        long second = number(text, start + 8 + gap, 4);
        long third = number(text, start + 12 + 2 * gap, 4);
        long fourth = number(text, start + 16 + 3 * gap, 4);
        long fifth = number(text, start + 20 + 4 * gap, 12);
        if ((first | second | third | fourth | fifth) < 0) {
            return null;
        }
        return new UUID(first << 32 | second << 16 | third, fourth << 48 | fifth);
    }

    /** Parses at most 15 hexadecimal digits. The result is negative if a digit is invalid. */
    private static long number(byte[] text, int start, int digits) {
        long value = 0;
        for (int i = 0; i < digits; i++) {
            value = value << 4 | DIGITS[Byte.toUnsignedInt(text[start + i])];
        }
        return value;
    }

    private static String trim(String text) {
        int start = 0;
        int end = text.length();
        while (start < end && isSpace(text.charAt(start))) {
            start++;
        }
        while (start < end && isSpace(text.charAt(end - 1))) {
            end--;
        }
        return text.substring(start, end);
    }

    private static boolean isSpace(char c) {
        return Character.isWhitespace(c) || Character.isSpaceChar(c) || c == '\u0085';
    }
}
