package io.sierra.server.resp;

import io.sierra.server.text.JsonDocument;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Converts between UTF-8 field lists and JSON objects. A value that is a JSON object or array
 * without surrounding whitespace is embedded verbatim. Any other value becomes a string.
 *
 * <p>The encoding must never change, because retried entries are deduplicated by their payload.
 */
final class JsonFieldCodec {
    private static final String ESCAPED = "\"\\\b\f\n\r\t/";
    private static final String LETTERS = "\"\\bfnrt/";
    private static final int HEX_DIGITS = 4;
    private static final int CODE_LENGTH = 2 + HEX_DIGITS;

    private final byte[] json;
    private int position;

    private JsonFieldCodec(byte[] json) {
        this.json = json;
    }

    static byte[] write(List<byte[]> fields, JsonDocument document) {
        BitSet embedded = new BitSet();
        long length = 1;
        for (int i = 0; i < fields.size(); i++) {
            byte[] field = fields.get(i);
            embedded.set(i, i % 2 == 1 && document.endOfMember(field, 0) == field.length);
            length += 1 + (embedded.get(i) ? field.length : stringLength(field));
        }
        JsonFieldCodec out = new JsonFieldCodec(new byte[Math.toIntExact(length)]);
        for (int i = 0; i < fields.size(); i++) {
            out.put(i == 0 ? '{' : i % 2 == 1 ? ':' : ',');
            if (embedded.get(i)) {
                out.putAll(fields.get(i));
            } else {
                out.putString(fields.get(i));
            }
        }
        out.put('}');
        return out.json;
    }

    /** Returns alternating names and values, or null for an invalid or empty object. */
    static @Nullable List<byte[]> read(byte[] utf8, JsonDocument document) {
        JsonFieldCodec in = new JsonFieldCodec(utf8);
        if (!in.take('{')) {
            return null;
        }
        List<byte[]> fields = new ArrayList<>();
        do {
            byte[] name = in.take('"') ? in.restOfString() : null;
            if (name == null || !in.take(':')) {
                return null;
            }
            byte[] value = in.take('"') ? in.restOfString() : in.member(document);
            if (value == null) {
                return null;
            }
            fields.add(name);
            fields.add(value);
        } while (in.take(','));
        if (!in.take('}')) {
            return null;
        }
        in.skipBlanks();
        return in.position == utf8.length ? fields : null;
    }

    private static boolean needsEscape(byte next) {
        return (next >= 0 && next < ' ') || next == '"' || next == '\\';
    }

    private static long stringLength(byte[] text) {
        long length = 2L + text.length;
        for (byte next : text) {
            if (needsEscape(next)) {
                length += ESCAPED.indexOf(next) >= 0 ? 1 : CODE_LENGTH - 1;
            }
        }
        return length;
    }

    private void putString(byte[] text) {
        put('"');
        for (byte next : text) {
            if (needsEscape(next)) {
                putEscape(next);
            } else {
                json[position++] = next;
            }
        }
        put('"');
    }

    private void putEscape(byte next) {
        int kind = ESCAPED.indexOf(next);
        put('\\');
        if (kind >= 0) {
            put(LETTERS.charAt(kind));
        } else {
            put('u');
            put('0');
            put('0');
            put(HexFormat.of().toHighHexDigit(next));
            put(HexFormat.of().toLowHexDigit(next));
        }
    }

    private void put(char ascii) {
        json[position++] = (byte) ascii;
    }

    private void putAll(byte[] bytes) {
        System.arraycopy(bytes, 0, json, position, bytes.length);
        position += bytes.length;
    }

    private byte @Nullable [] member(JsonDocument document) {
        int start = position;
        position = document.endOfMember(json, start);
        return position < 0 ? null : Arrays.copyOfRange(json, start, position);
    }

    /** Consumes a string after its opening quote. Returns null if the string is malformed. */
    private byte @Nullable [] restOfString() {
        int end = position;
        boolean hasEscape = false;
        while (end < json.length && json[end] != '"') {
            hasEscape |= json[end] == '\\';
            end += json[end] == '\\' ? 2 : 1;
        }
        if (end >= json.length) {
            return null;
        }
        byte[] text = hasEscape ? unescaped(end) : Arrays.copyOfRange(json, position, end);
        position = end + 1;
        return text;
    }

    private byte @Nullable [] unescaped(int end) {
        JsonFieldCodec text =
                new JsonFieldCodec(new byte[end - position]); // unescaping never adds bytes
        while (position < end) {
            if (json[position] != '\\') {
                text.json[text.position++] = json[position++];
                continue;
            }
            int kind = LETTERS.indexOf(json[position + 1]);
            if (kind >= 0) {
                text.put(ESCAPED.charAt(kind));
                position += 2;
                continue;
            }
            int codePoint = takeCodePoint(end);
            if (codePoint < 0) {
                return null;
            }
            text.putAll(Character.toString(codePoint).getBytes(StandardCharsets.UTF_8));
        }
        return Arrays.copyOf(text.json, text.position);
    }

    /** Consumes a Unicode escape or a surrogate pair of escapes. Returns -1 if malformed. */
    private int takeCodePoint(int end) {
        int first = takeCode(end);
        if (first < 0 || !Character.isSurrogate((char) first)) {
            return first;
        }
        int second = takeCode(end);
        return second >= 0 && Character.isSurrogatePair((char) first, (char) second)
                ? Character.toCodePoint((char) first, (char) second)
                : -1;
    }

    private int takeCode(int end) {
        if (end - position < CODE_LENGTH || json[position] != '\\' || json[position + 1] != 'u') {
            return -1;
        }
        position += 2;
        int code = 0;
        for (int i = 0; i < HEX_DIGITS; i++, position++) {
            if (!HexFormat.isHexDigit(json[position])) {
                return -1;
            }
            code = code << 4 | HexFormat.fromHexDigit(json[position]);
        }
        return code;
    }

    /** Skips whitespace, then consumes {@code wanted} and returns true if it is next. */
    private boolean take(char wanted) {
        skipBlanks();
        boolean matches = position < json.length && json[position] == wanted;
        if (matches) {
            position++;
        }
        return matches;
    }

    private void skipBlanks() {
        while (position < json.length && " \t\n\r".indexOf(json[position]) >= 0) {
            position++;
        }
    }
}
