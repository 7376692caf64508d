package io.sierra.server.text;

import io.sierra.storage.read.StoredBytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether bytes are valid JSON (RFC 8259). It neither allocates nor throws for invalid
 * input, because it checks every payload that is embedded in a JSON reply. Long payloads are read
 * in chunks. Not thread-safe.
 */
public final class JsonValidator {
    /** Maximum nesting depth. Deeper documents count as text, since parsers have limits too. */
    public static final int MAX_DEPTH = 500;

    /** With three enclosing levels, this stays within the limit of 64 in .NET, the lowest known. */
    private static final int PORTABLE_DEPTH = 60;

    /** With a fraction and an exponent, this stays within Jackson's limit of 1,000 characters. */
    private static final int PORTABLE_DIGITS = 320;

    private static final byte[] NOTHING = {};
    private static final int HEX_DIGITS = 4;
    private static final int CHUNK_BYTES = 16 << 10;

    private final boolean isPortable;

    private byte[] data = NOTHING;
    private int end;
    private int position;
    private int depth;

    /** Supplies chunks from {@link #restOffset}; null if {@link #data} is the whole input. */
    private @Nullable StoredBytes rest;

    private int restOffset;

    public JsonValidator() {
        this(/* isPortable= */ false);
    }

    private JsonValidator(boolean isPortable) {
        this.isPortable = isPortable;
    }

    /**
     * Creates a validator that also rejects what common parsers reject: deep nesting, very long
     * numbers and unpaired surrogates.
     */
    public static JsonValidator strict() {
        return new JsonValidator(/* isPortable= */ true);
    }

    /** Returns true if the first {@code length} bytes, which must be UTF-8, are one JSON value. */
    public boolean isValid(byte[] utf8, int length) {
        data = utf8;
        end = length;
        return isDocument();
    }

    /** Like {@link #isValid(byte[], int)}, for data that is read in chunks. */
    public boolean isValid(StoredBytes utf8) {
        data = new byte[CHUNK_BYTES];
        end = 0;
        rest = utf8;
        restOffset = 0;
        try {
            return isDocument();
        } finally {
            rest = null;
        }
    }

    /**
     * Returns the exclusive end of the nested object or array that begins at {@code start}, or -1
     * if no valid one begins there.
     *
     * @param utf8 must be well-formed UTF-8
     */
    public int endOfNestedValue(byte[] utf8, int start) {
        data = utf8;
        end = utf8.length;
        position = start;
        depth = 1;
        boolean isMatch = peek() == '{' ? object() : array();
        data = NOTHING;
        return isMatch ? position : -1;
    }

    /** Like {@link #endOfNestedValue(byte[], int)}, for data that is read in chunks. */
    public int endOfNestedValue(StoredBytes utf8, int start) {
        data = new byte[CHUNK_BYTES];
        end = 0;
        position = 0;
        depth = 1;
        rest = utf8;
        restOffset = start;
        try {
            boolean isMatch = peek() == '{' ? object() : array();
            return isMatch ? restOffset - end + position : -1;
        } finally {
            rest = null;
            data = NOTHING;
        }
    }

    private boolean isDocument() {
        position = 0;
        depth = 0;
        boolean isDocument = value() && isAtEnd();
        data = NOTHING;
        return isDocument;
    }

    /** Consumes a value and its surrounding whitespace; returns false if it is invalid. */
    private boolean value() {
        skipWhitespace();
        boolean isValue =
                switch (peek()) {
                    case '{' -> object();
                    case '[' -> array();
                    case '"' -> string();
                    case 't' -> word("true");
                    case 'f' -> word("false");
                    case 'n' -> word("null");
                    default -> number();
                };
        skipWhitespace();
        return isValue;
    }

    private boolean object() {
        if (!enter('{')) {
            return false;
        }
        if (take('}')) {
            return leave();
        }
        do {
            skipWhitespace();
            if (!string()) {
                return false;
            }
            skipWhitespace();
            if (!take(':') || !value()) {
                return false;
            }
        } while (take(','));
        return take('}') && leave();
    }

    private boolean array() {
        if (!enter('[')) {
            return false;
        }
        if (take(']')) {
            return leave();
        }
        do {
            if (!value()) {
                return false;
            }
        } while (take(','));
        return take(']') && leave();
    }

    private boolean enter(char bracket) {
        depth++;
        boolean isEntered = take(bracket) && depth <= (isPortable ? PORTABLE_DEPTH : MAX_DEPTH);
        skipWhitespace();
        return isEntered;
    }

    private boolean leave() {
        depth--;
        return true;
    }

    private boolean string() {
        if (!take('"')) {
            return false;
        }
        while (!isAtEnd()) {
            position = ByteSearch.indexOfJsonSpecial(data, position, end - 1);
            byte next = data[position++];
            if (next == '"') {
                return true;
            }
            boolean isControl = next >= 0 && next < ' ';
            if (isControl || (next == '\\' && !escape())) {
                return false;
            }
        }
        return false;
    }

    private boolean escape() {
        char kind = peek();
        position++;
        return switch (kind) {
            case '"', '\\', '/', 'b', 'f', 'n', 'r', 't' -> true;
            case 'u' -> unicodeEscape();
            default -> false;
        };
    }

    private boolean unicodeEscape() {
        int unit = hexDigits();
        if (unit < 0 || !isPortable || !Character.isSurrogate((char) unit)) {
            return unit >= 0;
        }
        return Character.isHighSurrogate((char) unit)
                && take('\\')
                && take('u')
                && Character.isLowSurrogate((char) hexDigits());
    }

    /** Consumes four hexadecimal digits and returns their value, or -1 if there are fewer. */
    private int hexDigits() {
        int value = 0;
        for (int i = 0; i < HEX_DIGITS; i++) {
            int digit = Character.digit(peek(), 16);
            if (digit < 0) {
                return -1;
            }
            position++;
            value = 16 * value + digit;
        }
        return value;
    }

    private boolean number() {
        take('-');
        if (!take('0') && !digits()) {
            return false;
        }
        if (take('.') && !digits()) {
            return false;
        }
        if (take('e') || take('E')) {
            skipSign();
            return digits();
        }
        return true;
    }

    private void skipSign() {
        if (peek() == '+' || peek() == '-') {
            position++;
        }
    }

    /** Consumes digits; returns false if there are none, or too many. */
    private boolean digits() {
        int count = 0;
        while (peek() >= '0' && peek() <= '9') {
            position++;
            count++;
        }
        return count > 0 && (!isPortable || count <= PORTABLE_DIGITS);
    }

    private boolean word(String word) {
        for (int i = 0; i < word.length(); i++) {
            if (!take(word.charAt(i))) {
                return false;
            }
        }
        return true;
    }

    private void skipWhitespace() {
        while (peek() == ' ' || peek() == '\t' || peek() == '\n' || peek() == '\r') {
            position++;
        }
    }

    private boolean take(char wanted) {
        boolean isMatch = peek() == wanted;
        if (isMatch) {
            position++;
        }
        return isMatch;
    }

    /** Returns the next byte, or at the end 0, which is invalid everywhere in JSON. */
    private char peek() {
        return isAtEnd() ? 0 : (char) (data[position] & 0xFF);
    }

    private boolean isAtEnd() {
        return position >= end && (rest == null || !loadNextChunk(rest));
    }

    /** Loads the next chunk; returns false at the end of the input. */
    private boolean loadNextChunk(StoredBytes whole) {
        int length = Math.min(data.length, whole.lengthBytes() - restOffset);
        if (length == 0) {
            return false;
        }
        try {
            whole.copy(restOffset, ByteBuffer.wrap(data, 0, length));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        restOffset += length;
        position = 0;
        end = length;
        return true;
    }
}
