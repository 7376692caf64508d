package io.sierra.server.resp;

import io.sierra.server.text.JsonValidator;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a list of UTF-8 fields as a JSON object. A value that is a JSON object or array without
 * surrounding whitespace is embedded verbatim. Any other value becomes a string.
 *
 * <p>The encoding must never change, because retried entries are deduplicated by their payload.
 */
final class JsonFieldCodec {
    static final String ESCAPED = "\"\\\b\f\n\r\t/";
    static final String LETTERS = "\"\\bfnrt/";

    /** The length of an escape with four hexadecimal digits. */
    static final int CODE_LENGTH = 6;

    private final byte[] json;
    private int position;

    private JsonFieldCodec(byte[] json) {
        this.json = json;
    }

    /**
     * Returns the JSON object, or null if escapes would add more than {@code maxEscapeBytes}.
     *
     * @param reserve receives the length of the result before it is allocated
     */
    static byte @Nullable [] write(List<byte[]> fields, long maxEscapeBytes, LongConsumer reserve) {
        JsonValidator document = new JsonValidator();
        long escapeBytes = 0;
        BitSet embedded = new BitSet();
        long length = 1;
        for (int i = 0; i < fields.size(); i++) {
            byte[] field = fields.get(i);
            embedded.set(i, i % 2 == 1 && document.endOfNestedValue(field, 0) == field.length);
            length += 1L + field.length + (embedded.get(i) ? 0 : 2);
            escapeBytes += embedded.get(i) ? 0 : escapeBytesOf(field);
        }
        if (escapeBytes > maxEscapeBytes) {
            return null;
        }
        length += escapeBytes;
        reserve.accept(length);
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

    private static boolean needsEscape(byte next) {
        return (next >= 0 && next < ' ') || next == '"' || next == '\\';
    }

    private static long escapeBytesOf(byte[] text) {
        long length = 0;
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
}
