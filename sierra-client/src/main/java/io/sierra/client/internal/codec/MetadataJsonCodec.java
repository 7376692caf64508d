package io.sierra.client.internal.codec;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;

/** Reads and writes metadata: JSON objects of strings. Other values are read as their JSON text. */
public final class MetadataJsonCodec {
    /** Metadata key for the schema version of an event or snapshot. */
    public static final String EVENT_VERSION = "event_version";

    /** The key whose value tells a retry from another command with the same id. */
    public static final String COMMAND_DIGEST = "command_digest";

    /** The digests of a command that 0.4.0 may compute differently, separated by a space. */
    public static final String PARTIAL_DIGEST = "command_partial_digest";

    private static final int HEX_DIGITS = 4;

    private final String text;
    private int position;

    private MetadataJsonCodec(String text) {
        this.text = text;
    }

    public static String write(Map<String, String> entries) {
        return write(entries, MetadataJsonCodec::quote);
    }

    /** Writes an object whose values are already JSON texts. */
    public static String writeVerbatim(Map<String, String> entries) {
        return write(entries, (value, json) -> json.append(value));
    }

    private static String write(
            Map<String, String> entries, BiConsumer<String, StringBuilder> writeValue) {
        StringBuilder json = new StringBuilder("{");
        entries.forEach((key, value) -> {
            if (json.length() > 1) {
                json.append(',');
            }
            quote(key, json);
            json.append(':');
            writeValue.accept(value, json);
        });
        return json.append('}').toString();
    }

    private static void quote(String value, StringBuilder json) {
        json.append('"');
        for (int i = 0; i < value.length(); i++) {
            char c = value.charAt(i);
            if (c == '"' || c == '\\') {
                json.append('\\').append(c);
            } else if (c < ' ') {
                json.append(String.format("\\u%04x", (int) c));
            } else {
                json.append(c);
            }
        }
        json.append('"');
    }

    /** Parses a JSON object. Returns an empty map if the text is not a valid object. */
    public static Map<String, String> read(String text) {
        return read(text, /* unquotes= */ true);
    }

    /** Like {@link #read}, but returns strings as JSON text too. */
    public static Map<String, String> readVerbatim(String text) {
        return read(text, /* unquotes= */ false);
    }

    private static Map<String, String> read(String text, boolean unquotes) {
        try {
            return new MetadataJsonCodec(text).object(unquotes);
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            return Map.of();
        }
    }

    private Map<String, String> object(boolean unquotes) {
        Map<String, String> entries = new LinkedHashMap<>();
        expect('{');
        if (next() != '}') {
            do {
                String key = string();
                expect(':');
                entries.put(key, next() == '"' && unquotes ? string() : raw());
            } while (next() == ',' && position++ >= 0);
        }
        expect('}');
        return entries;
    }

    /** Skips white space and returns the next character without consuming it. */
    private char next() {
        while (Character.isWhitespace(text.charAt(position))) {
            position++;
        }
        return text.charAt(position);
    }

    private void expect(char expected) {
        if (next() != expected) {
            throw new IllegalArgumentException(
                    "invalid JSON: expected " + expected + " at position " + position);
        }
        position++;
    }

    private String string() {
        expect('"');
        StringBuilder value = new StringBuilder();
        for (char c = text.charAt(position++); c != '"'; c = text.charAt(position++)) {
            value.append(c == '\\' ? escaped() : c);
        }
        return value.toString();
    }

    private char escaped() {
        char c = text.charAt(position++);
        return switch (c) {
            case 'n' -> '\n';
            case 't' -> '\t';
            case 'r' -> '\r';
            case 'b' -> '\b';
            case 'f' -> '\f';
            case 'u' -> {
                position += HEX_DIGITS;
                yield (char) Integer.parseInt(text, position - HEX_DIGITS, position, 16);
            }
            default -> c;
        };
    }

    /** Reads a value as text, up to the comma or brace that follows it. */
    private String raw() {
        int start = position;
        int depth = 0;
        while (depth > 0 || (text.charAt(position) != ',' && text.charAt(position) != '}')) {
            char c = text.charAt(position);
            if (c == '"') {
                string();
                continue;
            }
            depth += c == '{' || c == '[' ? 1 : 0;
            depth -= c == '}' || c == ']' ? 1 : 0;
            position++;
        }
        return text.substring(start, position).strip();
    }
}
