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

    /** Boundaries of the groups of 8, 4, 4, 4 and 12 digits, not counting hyphens. */
    private static final int[] GROUP_STARTS = {0, 8, 12, 16, 20, 32};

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
        long high = 0;
        long low = 0;
        for (int group = 0; group < 5; group++) {
            int offset = start + group * gap;
            int end = offset + GROUP_STARTS[group + 1];
            for (int i = offset + GROUP_STARTS[group]; i < end; i++) {
                if (!HexFormat.isHexDigit(text[i])) {
                    return null;
                }
                long digit = HexFormat.fromHexDigit(text[i]);
                if (group < 3) {
                    high = high << 4 | digit;
                } else {
                    low = low << 4 | digit;
                }
            }
        }
        return new UUID(high, low);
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
