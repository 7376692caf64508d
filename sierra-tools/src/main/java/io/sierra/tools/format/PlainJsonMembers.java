package io.sierra.tools.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.sierra.server.text.ByteSearch;
import io.sierra.server.text.JsonValidator;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A fast path for a short line that is valid and has no unusual syntax at its top level. It finds
 * the bounds of the members without tokenizing the payload, and without setting up a parser.
 */
final class PlainJsonMembers implements JsonMembers {
    private static final int NONE = -1;
    private static final int MAX_MEMBERS = 16;
    private static final int MAX_DIGITS = 18;

    /** The letters of the escapes other than that of a code unit, and what they stand for. */
    private static final String ESCAPES = "\"\\/bfnrt";

    private static final String ESCAPED = "\"\\/\b\f\n\r\t";

    /** Recent names, since all lines repeat them. Threads may race, because they are immutable. */
    private static final @Nullable Name[] NAMES = new Name[256];

    private static final class Name {
        private final byte[] utf8;
        private final String text;

        Name(byte[] utf8) {
            this.utf8 = utf8;
            text = new String(utf8, UTF_8);
        }
    }

    private final byte[] line;

    /** For each member, the start and the end of its name, and then of its value. */
    private final int[] bounds = new int[4 * MAX_MEMBERS];

    private int boundCount;
    private int nextBound;
    private int start;
    private int end;

    private PlainJsonMembers(byte[] line) {
        this.line = line;
    }

    /** Returns null if the line, which must be UTF-8, needs a complete parser. */
    static @Nullable PlainJsonMembers of(ChunkedBuffer line) {
        if (!line.isShort()) {
            return null;
        }
        PlainJsonMembers members = new PlainJsonMembers(line.bytes());
        return members.findBounds() ? members : null;
    }

    private boolean findBounds() {
        int at = 0;
        while (at(at) == (boundCount == 0 ? '{' : ',') && boundCount < bounds.length) {
            int name = afterSpaces(at + 1);
            int nameEnd =
                    at(name) == '"'
                            ? ByteSearch.indexOfJsonSpecial(line, name + 1, line.length)
                            : NONE;
            if (at(nameEnd) != '"' || at(nameEnd + 1) != ':') {
                return false;
            }
            int value = afterSpaces(nameEnd + 2);
            at = endOfValue(value);
            bounds[boundCount++] = name + 1;
            bounds[boundCount++] = nameEnd;
            bounds[boundCount++] = value;
            bounds[boundCount++] = at;
        }
        return boundCount > 0 && at(at) == '}' && at == line.length - 1;
    }

    private int endOfValue(int value) {
        return switch (at(value)) {
            case '"' -> endOfString(value);
            case '{', '[' -> new JsonValidator().endOfNestedValue(line, value);
            case 'n' -> endOf("null", value);
            case 't' -> endOf("true", value);
            case 'f' -> endOf("false", value);
            case '0' -> value + 1;
            default -> endOfDigits(value);
        };
    }

    private int endOfString(int quote) {
        int at = ByteSearch.indexOfJsonSpecial(line, quote + 1, line.length);
        while (at(at) == '\\' && ESCAPES.indexOf(at(at + 1)) >= 0) {
            at = ByteSearch.indexOfJsonSpecial(line, at + 2, line.length);
        }
        return at(at) == '"' ? at + 1 : NONE;
    }

    private int endOf(String word, int value) {
        for (int i = 0; i < word.length(); i++) {
            if (at(value + i) != word.charAt(i)) {
                return NONE;
            }
        }
        return value + word.length();
    }

    private int endOfDigits(int value) {
        int at = value;
        while (at(at) >= '0' && at(at) <= '9') {
            at++;
        }
        return at > value && at - value <= MAX_DIGITS ? at : NONE;
    }

    private int afterSpaces(int from) {
        int at = from;
        while (at(at) == ' ') {
            at++;
        }
        return at;
    }

    /** Returns 0, which is invalid everywhere in JSON, for an index outside the line. */
    private int at(int index) {
        return index >= 0 && index < line.length ? line[index] : 0;
    }

    @Override
    public @Nullable String nextName() {
        if (nextBound == boundCount) {
            return null;
        }
        int name = bounds[nextBound++];
        int nameEnd = bounds[nextBound++];
        start = bounds[nextBound++];
        end = bounds[nextBound++];
        return nameAt(name, nameEnd);
    }

    private String nameAt(int from, int to) {
        int slot = (31 * (to - from) + 7 * line[from] + line[to - 1]) & (NAMES.length - 1);
        Name name = NAMES[slot];
        if (name == null || !Arrays.equals(name.utf8, 0, name.utf8.length, line, from, to)) {
            name = new Name(Arrays.copyOfRange(line, from, to));
            NAMES[slot] = name;
        }
        return name.text;
    }

    @Override
    public JsonToken token() {
        return switch (line[start]) {
            case '"' -> JsonToken.VALUE_STRING;
            case '{' -> JsonToken.START_OBJECT;
            case '[' -> JsonToken.START_ARRAY;
            case 'n' -> JsonToken.VALUE_NULL;
            case 't' -> JsonToken.VALUE_TRUE;
            case 'f' -> JsonToken.VALUE_FALSE;
            default -> JsonToken.VALUE_NUMBER_INT;
        };
    }

    @Override
    public String text() {
        return switch (token()) {
            case VALUE_STRING ->
                    ByteSearch.indexOf('\\', line, start, end) == end
                            ? new String(line, start + 1, end - start - 2, UTF_8)
                            : new String(stringBytes(), UTF_8);
            case VALUE_NUMBER_INT -> new String(line, start, end - start, UTF_8);
            default -> token().asString();
        };
    }

    @Override
    public boolean isAtMost(int length) {
        return end - start <= length;
    }

    @Override
    public long wholeNumber() {
        if (token() != JsonToken.VALUE_NUMBER_INT) {
            return -1;
        }
        long number = 0;
        for (int i = start; i < end; i++) {
            number = 10 * number + line[i] - '0';
        }
        return number;
    }

    @Override
    public byte[] stringBytes() {
        byte[] bytes = Arrays.copyOfRange(line, start + 1, end - 1);
        int length = ByteSearch.indexOf('\\', bytes, 0, bytes.length);
        for (int next = length; next < bytes.length; ) {
            byte value = bytes[next++];
            bytes[length++] =
                    value == '\\' ? (byte) ESCAPED.charAt(ESCAPES.indexOf(bytes[next++])) : value;
        }
        return length == bytes.length ? bytes : Arrays.copyOf(bytes, length);
    }

    @Override
    public byte[] verbatim() {
        return Arrays.copyOfRange(line, start, end);
    }

    @Override
    public byte[] base64() throws IOException {
        try (JsonParser string = ParsedJsonMembers.FACTORY.createParser(line, start, end - start)) {
            string.nextToken();
            return ParsedJsonMembers.base64Of(string);
        }
    }

    @Override
    public JsonMembers restart() {
        nextBound = 0;
        return this;
    }

    @Override
    public void close() {}
}
