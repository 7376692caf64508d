package io.sierra.protocol.id;

import java.nio.charset.StandardCharsets;

/**
 * Truncates text that is quoted in error replies and log messages, without splitting a character.
 */
public final class TextExcerpt {
    /** Long enough to quote every valid stream id in full. */
    private static final int MAX_QUOTED_BYTES = 256;

    private static final int MAX_CONTINUATION_BYTES = 3;
    private static final String OMISSION = "...";

    private TextExcerpt() {}

    /** Returns an argument as an error message may quote it: a long argument is truncated. */
    public static String of(byte[] utf8) {
        return of(utf8, MAX_QUOTED_BYTES);
    }

    /** Like {@link #of(byte[])}, for a decoded argument. */
    public static String of(String text) {
        String start = text.substring(0, Math.min(text.length(), MAX_QUOTED_BYTES + 2));
        return of(start.getBytes(StandardCharsets.UTF_8));
    }

    /** Decodes at most {@code maxBytes}, and appends an ellipsis if the text is longer. */
    public static String of(byte[] utf8, int maxBytes) {
        return prefix(utf8, maxBytes) + (utf8.length > maxBytes ? OMISSION : "");
    }

    /** Decodes at most {@code maxBytes}, without marking the truncation. */
    public static String prefix(byte[] utf8, int maxBytes) {
        int end = Math.min(utf8.length, maxBytes);
        int earliestEnd = Math.max(0, end - MAX_CONTINUATION_BYTES);
        while (end > earliestEnd && end < utf8.length && (utf8[end] & 0xC0) == 0x80) {
            end--;
        }
        return new String(utf8, 0, end, StandardCharsets.UTF_8);
    }

    /**
     * Removes the middle of a message that is longer than {@code maxLength} characters. The end is
     * kept, because the reason for an error often follows the quoted text.
     */
    public static String ofMessage(String message, int maxLength) {
        if (message.length() <= maxLength) {
            return message;
        }
        int kept = (maxLength - OMISSION.length()) / 2;
        int headEnd = kept - (Character.isLowSurrogate(message.charAt(kept)) ? 1 : 0);
        int tailStart = message.length() - kept;
        tailStart += Character.isLowSurrogate(message.charAt(tailStart)) ? 1 : 0;
        return message.substring(0, headEnd) + OMISSION + message.substring(tailStart);
    }
}
