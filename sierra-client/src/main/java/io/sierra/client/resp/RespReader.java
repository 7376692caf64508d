package io.sierra.client.resp;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Reads RESP values from a stream, either whole with {@link #read}, or element by element to avoid
 * allocation when the structure is known. Methods block until enough bytes have arrived.
 */
public final class RespReader {
    private static final int BUFFER_BYTES = 1 << 16;
    private static final int VERBATIM_HEAD_BYTES = 4;
    private static final int UUID_CHARS = 36;

    /** The values of hexadecimal digits by character; -1 for other characters. */
    private static final byte[] HEX_VALUES = new byte[256];

    static {
        for (int i = 0; i < HEX_VALUES.length; i++) {
            HEX_VALUES[i] = (byte) Character.digit(i, 16);
        }
    }

    private final InputStream in;
    private byte[] buffer = new byte[BUFFER_BYTES];
    private int position;
    private int end;
    private long readCount;

    /** Creates a reader that buffers {@code in} itself. */
    public RespReader(InputStream in) {
        this.in = in;
    }

    /**
     * Returns how often the buffer has been filled. Values with the same count arrived together.
     */
    public long readCount() {
        return readCount;
    }

    /**
     * Reads the next value.
     *
     * @throws EOFException if the other side has closed the connection
     */
    public RespValue read() throws IOException {
        int type = peek();
        return switch (type) {
            case '+', ',', '(', '$', '=' -> string();
            case ':' -> new RespValue.Int(number());
            case '-' -> new RespValue.Failed(error());
            case '#' -> new RespValue.Bool(line()[0] == 't');
            case '*', '~' -> new RespValue.Array(elements());
            case '>' -> new RespValue.Push(elements());
            case '%' -> dictionary();
            case '_' -> {
                skipLine();
                yield new RespValue.Null();
            }
            default ->
                    throw new ProtocolException("invalid RESP reply: unexpected type byte " + type);
        };
    }

    private RespValue string() throws IOException {
        byte[] bytes = bytes();
        return bytes == null ? new RespValue.Null() : new RespValue.Text(bytes);
    }

    /** Reads the text of an error. */
    public String error() throws IOException {
        return new String(line(), StandardCharsets.UTF_8);
    }

    private List<RespValue> elements() throws IOException {
        long length = number();
        List<RespValue> elements = new ArrayList<>((int) Math.max(0, Math.min(length, 1_024)));
        for (long i = 0; i < length; i++) {
            elements.add(read());
        }
        return elements;
    }

    private RespValue dictionary() throws IOException {
        long length = number();
        Map<String, RespValue> entries = new LinkedHashMap<>();
        for (long i = 0; i < length; i++) {
            String key = read().toString();
            entries.put(key, read());
        }
        return new RespValue.Dictionary(entries);
    }

    /** Returns the type byte of the next value without consuming it. */
    public int peek() throws IOException {
        if (position == end) {
            fill();
        }
        return buffer[position];
    }

    /** Returns true if unread bytes are buffered. */
    public boolean hasMore() {
        return position < end;
    }

    /** Reads an integer, or the length at the beginning of an array, a map or a push. */
    public long number() throws IOException {
        int last = endOfShortLine();
        boolean isNegative = buffer[position + 1] == '-';
        long value = 0;
        for (int i = position + (isNegative ? 2 : 1); i < last; i++) {
            int digit = buffer[i] - '0';
            if (digit < 0 || digit > 9) {
                throw new ProtocolException(
                        "invalid RESP reply: expected a number, but got "
                                + new String(line(), StandardCharsets.UTF_8));
            }
            value = 10 * value + digit;
        }
        position = last + 2;
        return isNegative ? -value : value;
    }

    /** A faster {@link #endOfLine} for short lines that are already buffered. */
    private int endOfShortLine() throws IOException {
        for (int i = position + 1; i < end - 1; i++) {
            if (buffer[i] == '\r') {
                return i;
            }
        }
        return endOfLine();
    }

    /** Reads a simple or bulk string. Returns null for a RESP2 null. */
    public byte @Nullable [] bytes() throws IOException {
        int type = peek();
        if (type != '$' && type != '=') {
            return line();
        }
        int length = Math.toIntExact(number());
        if (length < 0) {
            return null;
        }
        byte[] bytes = take(length);
        return type == '=' ? Arrays.copyOfRange(bytes, VERBATIM_HEAD_BYTES, length) : bytes;
    }

    private byte[] take(int length) throws IOException {
        byte[] bytes = new byte[length];
        int buffered = Math.min(length, end - position);
        System.arraycopy(buffer, position, bytes, 0, buffered);
        position += buffered;
        if (buffered < length
                && in.readNBytes(bytes, buffered, length - buffered) < length - buffered) {
            throw new EOFException("the connection was closed in the middle of a reply");
        }
        skipLine();
        return bytes;
    }

    /** Reads a simple or bulk string in UTF-8. */
    public String text() throws IOException {
        byte[] bytes = bytes();
        return bytes == null ? "" : new String(bytes, StandardCharsets.UTF_8);
    }

    /** Reads a UUID in a simple string. */
    public UUID uuid() throws IOException {
        int last = endOfShortLine();
        int start = position + 1;
        if (buffer[position] != '+' || last - start != UUID_CHARS) {
            throw new ProtocolException("invalid RESP reply: not a UUID: " + text());
        }
        position = last + 2;
        long high = hex(start, 8) << 32 | hex(start + 9, 4) << 16 | hex(start + 14, 4);
        return new UUID(high, hex(start + 19, 4) << 48 | hex(start + 24, 12));
    }

    private long hex(int start, int digits) throws IOException {
        long value = 0;
        for (int i = start; i < start + digits; i++) {
            int digit = HEX_VALUES[buffer[i] & 0xFF];
            if (digit < 0) {
                throw new ProtocolException("invalid RESP reply: not a UUID: byte " + buffer[i]);
            }
            value = value << 4 | digit;
        }
        return value;
    }

    /** Consumes the next value only if it is this simple string; returns true if it did. */
    public boolean skipIf(byte[] text) throws IOException {
        int last = position + 1 + text.length;
        if (last + 1 >= end) {
            last = endOfLine(); // the value may be incomplete, or shorter than text
        }
        boolean isEqual =
                buffer[position] == '+'
                        && buffer[last] == '\r'
                        && Arrays.equals(buffer, position + 1, last, text, 0, text.length);
        if (isEqual) {
            position = last + 2;
        }
        return isEqual;
    }

    /** Skips the next value. */
    public void skip() throws IOException {
        switch (peek()) {
            case '$', '=' -> skipBytes(number());
            case '*', '~', '>' -> skipValues(number());
            case '%' -> skipValues(2 * number());
            default -> skipLine();
        }
    }

    private void skipValues(long count) throws IOException {
        for (long i = 0; i < count; i++) {
            skip();
        }
    }

    private void skipBytes(long length) throws IOException {
        if (length < 0) {
            return;
        }
        long withLineEnd = length + 2;
        int buffered = (int) Math.min(withLineEnd, end - position);
        position += buffered;
        in.skipNBytes(withLineEnd - buffered);
    }

    /** Consumes a line and returns its bytes after the type. */
    private byte[] line() throws IOException {
        int last = endOfLine();
        byte[] line = Arrays.copyOfRange(buffer, position + 1, last);
        position = last + 2;
        return line;
    }

    private void skipLine() throws IOException {
        position = endOfLine() + 2;
    }

    /** Buffers the current line completely, and returns the offset of its carriage return. */
    private int endOfLine() throws IOException {
        int looked = 0;
        while (true) {
            for (int i = position + looked; i < end - 1; i++) {
                if (buffer[i] == '\r' && buffer[i + 1] == '\n') {
                    return i;
                }
            }
            looked = Math.max(0, end - 1 - position);
            fill();
        }
    }

    /** Reads more bytes into the buffer; if it is full, moves the unread bytes to the front. */
    private void fill() throws IOException {
        if (position == end) {
            position = 0;
            end = 0;
        } else if (end == buffer.length) {
            byte[] target = position == 0 ? new byte[2 * buffer.length] : buffer;
            System.arraycopy(buffer, position, target, 0, end - position);
            buffer = target;
            end -= position;
            position = 0;
        }
        int count = in.read(buffer, end, buffer.length - end);
        if (count < 0) {
            throw new EOFException(
                    position == end
                            ? "the connection was closed"
                            : "the connection was closed in the middle of a reply");
        }
        end += count;
        readCount++;
    }
}
