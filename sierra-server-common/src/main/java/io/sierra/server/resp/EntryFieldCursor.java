package io.sierra.server.resp;

import io.sierra.server.text.JsonValidator;
import io.sierra.storage.read.StoredBytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Iterates over the field names and values of a Redis Streams entry, in either payload format of
 * {@code EntryFieldsCodec}. A large payload is read through a window, so memory use does not depend
 * on its size. Disk errors are thrown as {@link UncheckedIOException}. Not thread-safe.
 */
final class EntryFieldCursor {
    /** The first byte of a payload in the binary format. */
    static final byte BINARY = 1;

    static final int WINDOW_BYTES = 8 << 10;

    /** The longest UTF-8 sequence that one escape stands for. */
    static final int MAX_CHARACTER_BYTES = 4;

    /** JSON values of this size are measured only once, so that later passes do not block. */
    private static final int LONG_FIELD_BYTES = 256 << 10;

    private static final int HEX_DIGITS = 4;
    private static final int END = -1;

    /** The payload; null if {@link #window} holds all of it. */
    private final @Nullable StoredBytes stored;

    private final int size;
    private final boolean isBinary;
    private final byte[] window;
    private final JsonValidator document = new JsonValidator();
    private final Map<Integer, Field> longFields = new HashMap<>();
    private int windowStart;
    private int position;
    private int count;
    private boolean isComplete;

    /**
     * A name or value.
     *
     * @param start offset of its stored form, without quotes
     * @param end exclusive end of its stored form
     * @param lengthBytes its length without escapes
     */
    record Field(int start, int end, int lengthBytes) {}

    EntryFieldCursor(byte[] payload) {
        this.stored = null;
        this.size = payload.length;
        this.window = payload;
        this.isBinary = byteAt(0) == BINARY;
    }

    EntryFieldCursor(StoredBytes payload) {
        this.stored = payload;
        this.size = payload.lengthBytes();
        this.window = new byte[Math.min(size, WINDOW_BYTES)];
        load(payload, 0);
        this.isBinary = byteAt(0) == BINARY;
    }

    boolean isBinary() {
        return isBinary;
    }

    /** Returns the number of fields that {@link #next} has returned. */
    int count() {
        return count;
    }

    /** Returns true if {@link #next} has reached the end of a well-formed payload. */
    boolean isComplete() {
        return isComplete;
    }

    void rewind() {
        position = 0;
        count = 0;
        isComplete = false;
    }

    /** Returns the next field, or null at the end of the payload or at a malformed part. */
    @Nullable Field next() {
        Field field = isBinary ? nextBinary() : nextInJson();
        count += field == null ? 0 : 1;
        return field;
    }

    private @Nullable Field nextBinary() {
        position = Math.max(position, 1);
        if (size - position < Integer.BYTES) {
            isComplete = position == size && count > 0 && count % 2 == 0;
            return null;
        }
        int length = 0;
        for (int i = 0; i < Integer.BYTES; i++) {
            length = (length << Byte.SIZE) | byteAt(position++);
        }
        if (length < 0 || length > size - position) {
            return null;
        }
        position += length;
        return new Field(position - length, position, length);
    }

    private @Nullable Field nextInJson() {
        boolean isValue = count % 2 == 1;
        if (!take(count == 0 ? '{' : isValue ? ':' : ',')) {
            isComplete = count > 0 && !isValue && take('}') && take(END);
            return null;
        }
        boolean isString = take('"');
        Field field = longFields.isEmpty() ? null : longFields.get(position);
        if (field == null) {
            field = isString ? string() : isValue ? member() : null;
        }
        if (field != null) {
            position = isString ? field.end() + 1 : field.end();
            if (field.end() - field.start() >= LONG_FIELD_BYTES) {
                longFields.put(field.start(), field);
            }
        }
        return field;
    }

    /** Measures the string whose opening quote precedes the position; null if it is malformed. */
    private @Nullable Field string() {
        int at = position;
        int length = 0;
        for (int next = byteAt(at); next != '"'; next = byteAt(at)) {
            if (next == END) {
                return null;
            }
            if (next == '\\') {
                int codePoint = escapeAt(at);
                if (codePoint < 0) {
                    return null;
                }
                length += utf8Length(codePoint);
                at += escapeLength(at, codePoint);
            } else {
                int plain = plainBytesFrom(at);
                length += plain;
                at += plain;
            }
        }
        return new Field(position, at, length);
    }

    /** Counts the bytes up to the next quote or escape, or the end of the current window. */
    private int plainBytesFrom(int offset) {
        int start = offset - windowStart;
        int end = start;
        while (end < window.length && window[end] != '"' && window[end] != '\\') {
            end++;
        }
        return end - start;
    }

    /** Measures the embedded object or array at the position; null if it is malformed. */
    private @Nullable Field member() {
        if (byteAt(position) == END) {
            return null;
        }
        int end = document.endOfNestedValue(window, position - windowStart);
        if (end >= 0) {
            end += windowStart;
        } else if (stored != null) {
            end = document.endOfNestedValue(stored, position);
        }
        return end < 0 ? null : new Field(position, end, end - position);
    }

    /**
     * Copies a field without its escapes, as far as whole characters fit in {@code target}.
     *
     * @param offset the field's start, or the result of the previous call
     * @return the offset at which to continue; the field's end once all of it is copied
     */
    int copy(Field field, int offset, ByteBuffer target) {
        boolean hasEscapes = field.lengthBytes() < field.end() - field.start();
        int at = offset;
        while (at < field.end() && target.hasRemaining()) {
            if (byteAt(at) == '\\' && hasEscapes) {
                int codePoint = escapeAt(at);
                if (utf8Length(codePoint) > target.remaining()) {
                    break;
                }
                put(codePoint, target);
                at += escapeLength(at, codePoint);
            } else {
                int plain = hasEscapes ? plainBytesFrom(at) : windowStart + window.length - at;
                int length = Math.min(Math.min(plain, field.end() - at), target.remaining());
                target.put(window, at - windowStart, length);
                at += length;
            }
        }
        return at;
    }

    private static void put(int codePoint, ByteBuffer target) {
        if (utf8Length(codePoint) == 1) {
            target.put((byte) codePoint);
        } else {
            target.put(Character.toString(codePoint).getBytes(StandardCharsets.UTF_8));
        }
    }

    private static int utf8Length(int codePoint) {
        return codePoint < 0x80 ? 1 : codePoint < 0x800 ? 2 : codePoint < 0x10000 ? 3 : 4;
    }

    private int escapeLength(int offset, int codePoint) {
        return byteAt(offset + 1) == 'u'
                ? JsonFieldCodec.CODE_LENGTH * Character.charCount(codePoint)
                : 2;
    }

    /** Returns the code point of an escape or a surrogate pair of escapes; -1 if malformed. */
    private int escapeAt(int offset) {
        int letter = byteAt(offset + 1);
        if (letter != 'u') {
            int kind = JsonFieldCodec.LETTERS.indexOf(letter);
            return kind < 0 ? -1 : JsonFieldCodec.ESCAPED.charAt(kind);
        }
        int first = hexAt(offset + 2);
        if (first < 0 || !Character.isSurrogate((char) first)) {
            return first;
        }
        int next = offset + JsonFieldCodec.CODE_LENGTH;
        int second = byteAt(next) == '\\' && byteAt(next + 1) == 'u' ? hexAt(next + 2) : -1;
        return second >= 0 && Character.isSurrogatePair((char) first, (char) second)
                ? Character.toCodePoint((char) first, (char) second)
                : -1;
    }

    private int hexAt(int offset) {
        int code = 0;
        for (int i = 0; i < HEX_DIGITS; i++) {
            int digit = byteAt(offset + i);
            if (!HexFormat.isHexDigit(digit)) {
                return -1;
            }
            code = (code << 4) | HexFormat.fromHexDigit(digit);
        }
        return code;
    }

    /** Skips whitespace, then consumes {@code wanted} and returns true if it is next. */
    private boolean take(int wanted) {
        int next = byteAt(position);
        while (next == ' ' || next == '\t' || next == '\n' || next == '\r') {
            next = byteAt(++position);
        }
        position += next == wanted ? 1 : 0;
        return next == wanted;
    }

    /** Returns an unsigned byte and moves the window onto it, or returns {@link #END}. */
    private int byteAt(int offset) {
        if (offset >= size) {
            return END;
        }
        if (stored != null && (offset < windowStart || offset - windowStart >= window.length)) {
            load(stored, Math.min(offset, size - window.length));
        }
        return window[offset - windowStart] & 0xFF;
    }

    private void load(StoredBytes payload, int offset) {
        try {
            payload.copy(offset, ByteBuffer.wrap(window));
            windowStart = offset;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
