package io.sierra.server.text;

import java.util.HexFormat;
import java.util.stream.Collectors;

/**
 * Escapes the characters with which a client's text could start a new line, send a command to a
 * terminal, or reverse the text around it. The escapes are those of JSON.
 */
public final class ControlCharacters {
    private ControlCharacters() {}

    public static boolean needsEscaping(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (isControl(text.charAt(i))) {
                return true;
            }
        }
        return false;
    }

    /** Returns the text as one line. Backslashes stay as they are, so escaping twice is safe. */
    public static String escape(String text) {
        if (!needsEscaping(text)) {
            return text;
        }
        StringBuilder escaped = new StringBuilder();
        for (int i = 0; i < text.length(); i++) {
            char next = text.charAt(i);
            if (isControl(next)) {
                escaped.append(escapeOf(next));
            } else {
                escaped.append(next);
            }
        }
        return escaped.toString();
    }

    /** Escapes each line of a message whose line breaks are intended. */
    public static String escapeEachLine(String message) {
        return message.lines()
                .map(ControlCharacters::escape)
                .collect(Collectors.joining(System.lineSeparator()));
    }

    private static String escapeOf(char control) {
        return switch (control) {
            case '\n' -> "\\n";
            case '\r' -> "\\r";
            case '\t' -> "\\t";
            default -> "\\u" + HexFormat.of().toHexDigits(control);
        };
    }

    private static boolean isControl(char character) {
        return switch (character) {
            case 0x2028, 0x2029 -> true; // line and paragraph separators
            case 0x061C, 0x200E, 0x200F -> true; // bidirectional marks
            case 0x202A, 0x202B, 0x202C, 0x202D, 0x202E -> true; // embeddings and overrides
            case 0x2066, 0x2067, 0x2068, 0x2069 -> true; // isolates
            default -> Character.isISOControl(character);
        };
    }
}
