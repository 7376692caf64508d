package io.sierra.server.text;

import io.sierra.storage.read.StoredBytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Tells JSON (RFC 8259) from other data without making an object or an exception: most payloads are
 * JSON, and each one that is sent within JSON is checked. Long ones are read in parts. Used by one
 * thread at a time.
 */
public final class JsonDocument {
    /** Deepest nesting; a deeper document counts as text, since readers have such limits, too. */
    public static final int MAX_DEPTH = 500;

    private static final byte[] NOTHING = {};
    private static final int HEX_DIGITS = 4;
    private static final int PART_BYTES = 16 << 10;

    private byte[] data = NOTHING;
    private int end;
    private int position;
    private int depth;

    /** Source of further parts, from {@link #restOffset} on; null if {@link #data} is all. */
    private @Nullable StoredBytes rest;

    private int restOffset;

    /**
     * Whether the first {@code length} bytes are one JSON value with nothing but blanks around.
     *
     * @param utf8 known to be well-formed UTF-8
     */
    public boolean is(byte[] utf8, int length) {
        data = utf8;
        end = length;
        return isDocument();
    }

    /** The same for data that is read in parts. */
    public boolean is(StoredBytes utf8) {
        data = new byte[PART_BYTES];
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
     * End of the object or array that begins at {@code start} as a member of a document, exclusive;
     * -1 if there is none.
     *
     * @param utf8 known to be well-formed UTF-8
     */
    public int endOfMember(byte[] utf8, int start) {
        data = utf8;
        end = utf8.length;
        position = start;
        depth = 1;
        boolean isThere = peek() == '{' ? object() : array();
        data = NOTHING;
        return isThere ? position : -1;
    }

    private boolean isDocument() {
        position = 0;
        depth = 0;
        boolean isDocument = value() && isAtEnd();
        data = NOTHING;
        return isDocument;
    }

    /** A value with blanks around it. */
    private boolean value() {
        skipBlanks();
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
        skipBlanks();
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
            skipBlanks();
            if (!string()) {
                return false;
            }
            skipBlanks();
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
        boolean isEntered = take(bracket) && depth <= MAX_DEPTH;
        skipBlanks();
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

    /** Takes the rest of an escape, after its backslash. */
    private boolean escape() {
        char kind = peek();
        position++;
        return switch (kind) {
            case '"', '\\', '/', 'b', 'f', 'n', 'r', 't' -> true;
            case 'u' -> hexDigits();
            default -> false;
        };
    }

    private boolean hexDigits() {
        int digits = 0;
        while (digits < HEX_DIGITS && Character.digit(peek(), 16) >= 0) {
            position++;
            digits++;
        }
        return digits == HEX_DIGITS;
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

    /** Takes one digit or more. */
    private boolean digits() {
        boolean isThere = false;
        while (peek() >= '0' && peek() <= '9') {
            position++;
            isThere = true;
        }
        return isThere;
    }

    private boolean word(String word) {
        for (int i = 0; i < word.length(); i++) {
            if (!take(word.charAt(i))) {
                return false;
            }
        }
        return true;
    }

    private void skipBlanks() {
        while (peek() == ' ' || peek() == '\t' || peek() == '\n' || peek() == '\r') {
            position++;
        }
    }

    private boolean take(char wanted) {
        boolean isThere = peek() == wanted;
        if (isThere) {
            position++;
        }
        return isThere;
    }

    /** The next byte, of interest only if it is ASCII; at the end 0, which JSON allows nowhere. */
    private char peek() {
        return isAtEnd() ? 0 : (char) (data[position] & 0xFF);
    }

    private boolean isAtEnd() {
        return position >= end && (rest == null || !hasNextPart(rest));
    }

    /** Goes on with the next part, if there is one. */
    private boolean hasNextPart(StoredBytes whole) {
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
