package io.sierra.server.resp;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.sierra.protocol.id.TextExcerpt;
import io.sierra.storage.read.StoredBytes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Encodes replies in RESP2 or RESP3. The caller must follow each aggregate header with the declared
 * number of elements.
 */
public final class RespWriter {
    private static final int MAX_LONG_DIGITS = 20;
    private static final short CRLF = '\r' << 8 | '\n';

    /** Bounds an error whose author did not shorten a quoted argument with {@link TextExcerpt}. */
    private static final int MAX_ERROR_LENGTH = 4096;

    private final ByteBuf out;
    private final RespVersion version;
    private final boolean resp3;

    /** Receives large values by reference. Null if all values are copied. */
    private final @Nullable RespBuffer frames;

    private final int longFromBytes;

    /** Creates a writer that appends to {@code out}, a contiguous, growable buffer. */
    public RespWriter(ByteBuf out, RespVersion version) {
        this(out, version, /* frames= */ null, Integer.MAX_VALUE);
    }

    /** Creates a writer that streams values of {@code longFromBytes} or more, without copying. */
    public RespWriter(RespBuffer frames, RespVersion version, int longFromBytes) {
        this(frames.bytes(), version, frames, longFromBytes);
    }

    private RespWriter(
            ByteBuf out, RespVersion version, @Nullable RespBuffer frames, int longFromBytes) {
        this.out = out;
        this.version = version;
        this.resp3 = version == RespVersion.RESP3;
        this.frames = frames;
        this.longFromBytes = longFromBytes;
    }

    public RespVersion version() {
        return version;
    }

    /** Returns the size from which metadata and payloads are streamed instead of copied. */
    public int streamingThresholdBytes() {
        return longFromBytes;
    }

    /** Sizes the buffer for exactly this many more bytes, instead of the next power of two. */
    public void reserve(int lengthBytes) {
        out.capacity(out.writerIndex() + lengthBytes);
    }

    public RespWriter inResp2() {
        return resp3 ? new RespWriter(out, RespVersion.RESP2, frames, longFromBytes) : this;
    }

    /** Writes a simple string, replacing line breaks with spaces. */
    public void writeSimpleString(String text) {
        line('+', text);
    }

    /**
     * Writes an error, replacing line breaks with spaces and shortening a very long text. {@code
     * text} starts with the code.
     */
    public void writeError(String text) {
        line('-', TextExcerpt.ofMessage(text, MAX_ERROR_LENGTH));
    }

    /** Writes a map key or push type: a simple string in RESP3, a bulk string in RESP2. */
    public void writeKey(ReplyKey key) {
        out.writeBytes(key.encodedFor(version));
    }

    /** Writes a UUID in canonical form: a simple string in RESP3, a bulk string in RESP2. */
    public void writeUuid(long mostSignificantBits, long leastSignificantBits) {
        if (resp3) {
            out.writeByte('+');
        } else {
            header('$', UuidWriter.LENGTH);
        }
        UuidWriter.write(mostSignificantBits, leastSignificantBits, out);
        out.writeShort(CRLF);
    }

    /**
     * Writes a client-supplied name. Uses a simple string in RESP3, like the Rust server, unless
     * the name contains a line break or is {@code OK}. Otherwise uses a bulk string.
     */
    public void writeName(byte[] utf8) {
        if (!resp3 || !isSafeAsSimple(utf8)) {
            writeBulkString(utf8);
            return;
        }
        out.writeByte('+');
        out.writeBytes(utf8);
        out.writeShort(CRLF);
    }

    public void writeBulkString(byte[] bytes) {
        header('$', bytes.length);
        out.writeBytes(bytes);
        out.writeShort(CRLF);
    }

    public void writeBulkString(RespBuffer text) {
        header('$', text.lengthBytes());
        writeFrames(text);
        out.writeShort(CRLF);
    }

    public void writeBulkString(String text) {
        header('$', ByteBufUtil.utf8Bytes(text));
        ByteBufUtil.writeUtf8(out, text);
        out.writeShort(CRLF);
    }

    /**
     * Starts a bulk string. The caller must fill the returned buffer to its limit and then call
     * {@link #endBulk}, without writing anything else in between.
     */
    public ByteBuffer beginBulk(int lengthBytes) {
        header('$', lengthBytes);
        return beginBytes(lengthBytes);
    }

    public void endBulk(ByteBuffer filled, int lengthBytes) {
        endBytes(filled, lengthBytes);
        out.writeShort(CRLF);
    }

    /** Writes a value's raw bytes: copies a small value, and keeps a large one for streaming. */
    void value(int lengthBytes, Consumer<ByteBuffer> copy, Supplier<StoredBytes> keep) {
        if (frames != null && lengthBytes >= longFromBytes) {
            frames.add(new RawStreamedValue(keep.get()));
        } else {
            ByteBuffer target = beginBytes(lengthBytes);
            copy.accept(target);
            endBytes(target, lengthBytes);
        }
    }

    /** Writes metadata or a payload as a bulk string; see {@link #value}. */
    void writeBulkString(int lengthBytes, Consumer<ByteBuffer> copy, Supplier<StoredBytes> keep) {
        header('$', lengthBytes);
        value(lengthBytes, copy, keep);
        out.writeShort(CRLF);
    }

    /** Ends a bulk string whose contents were written as a large value. */
    void lineEnd() {
        out.writeShort(CRLF);
    }

    /** Reserves bytes that the caller fills before calling {@link #endBytes}. */
    private ByteBuffer beginBytes(int lengthBytes) {
        out.ensureWritable(lengthBytes + Short.BYTES);
        return out.internalNioBuffer(out.writerIndex(), lengthBytes);
    }

    private void endBytes(ByteBuffer filled, int lengthBytes) {
        assert !filled.hasRemaining() : filled.remaining() + " reserved bytes were not written";
        out.writerIndex(out.writerIndex() + lengthBytes);
    }

    /** Writes pre-encoded bytes and clears the array. */
    void bytes(EventMapEncoder.AsciiArray part) {
        out.writeBytes(part.array(), 0, part.lengthBytes());
        part.clear();
    }

    public void writeInteger(long value) {
        header(':', value);
    }

    /** Writes a non-negative integer, or null for a negative value, which stands for none. */
    public void writeIntegerOrNull(long value) {
        if (value < 0) {
            writeNull();
        } else {
            writeInteger(value);
        }
    }

    /** Writes an integer if it is known, and null otherwise. */
    public void writeIntegerIf(boolean isKnown, long value) {
        if (isKnown) {
            writeInteger(value);
        } else {
            writeNull();
        }
    }

    public void writeBulkStringOrNull(@Nullable String text) {
        if (text == null) {
            writeNull();
        } else {
            writeBulkString(text);
        }
    }

    public void writeBulkStringArray(Collection<String> texts) {
        writeArray(texts, this::writeBulkString);
    }

    public <T> void writeArray(Collection<T> elements, Consumer<T> writeElement) {
        writeArrayHeader(elements.size());
        elements.forEach(writeElement);
    }

    /** Writes a map entry. A name is a bulk string in both protocols, unlike a {@link ReplyKey}. */
    public void writeField(String name, long value) {
        writeBulkString(name);
        writeInteger(value);
    }

    public void writeField(String name, boolean value) {
        writeBulkString(name);
        writeBoolean(value);
    }

    public void writeField(String name, String value) {
        writeBulkString(name);
        writeBulkString(value);
    }

    public void writeField(String name, byte[] value) {
        writeBulkString(name);
        writeBulkString(value);
    }

    public void writeField(String name, Collection<String> value) {
        writeBulkString(name);
        writeBulkStringArray(value);
    }

    public void writeField(ReplyKey key, long value) {
        writeKey(key);
        writeInteger(value);
    }

    public void writeField(ReplyKey key, String value) {
        writeKey(key);
        writeBulkString(value);
    }

    /** Writes a map entry whose value is null if {@code value} is negative. */
    public void writeFieldOrNull(String name, long value) {
        writeBulkString(name);
        writeIntegerOrNull(value);
    }

    /** Starts a map of {@code size} entries, or in RESP2 an array of twice as many elements. */
    public void writeMapHeader(int size) {
        if (resp3) {
            header('%', size);
        } else {
            header('*', 2L * size);
        }
    }

    public void writeArrayHeader(int size) {
        header('*', size);
    }

    /** Starts a set of {@code size} elements, or in RESP2 an array. */
    public void writeSetHeader(int size) {
        header(resp3 ? '~' : '*', size);
    }

    /** Starts a push of {@code size} elements, or in RESP2 an array, as used by pub/sub. */
    public void writePushHeader(int size) {
        header(resp3 ? '>' : '*', size);
    }

    /** Writes null, or in RESP2 the null bulk string {@code $-1}. */
    public void writeNull() {
        if (resp3) {
            out.writeByte('_');
            out.writeShort(CRLF);
        } else {
            header('$', -1);
        }
    }

    /** Writes null, or in RESP2 the null array {@code *-1}. */
    public void writeNullArray() {
        if (resp3) {
            writeNull();
        } else {
            header('*', -1);
        }
    }

    /** Writes a boolean, or in RESP2 the integer 1 or 0. */
    public void writeBoolean(boolean value) {
        if (resp3) {
            out.writeByte('#');
            out.writeByte(value ? 't' : 'f');
            out.writeShort(CRLF);
        } else {
            writeInteger(value ? 1 : 0);
        }
    }

    /** Writes a double without exponent or trailing zeros; in RESP2 as a bulk string. */
    public void writeDouble(double value) {
        String text = decimal(value);
        if (resp3) {
            line(',', text);
        } else {
            writeBulkString(text);
        }
    }

    /** Writes possibly multi-line text as a verbatim string, or in RESP2 as a bulk string. */
    public void writeVerbatimString(String text) {
        if (!resp3) {
            writeBulkString(text);
            return;
        }
        header('=', 4L + ByteBufUtil.utf8Bytes(text));
        out.writeCharSequence("txt:", StandardCharsets.US_ASCII);
        ByteBufUtil.writeUtf8(out, text);
        out.writeShort(CRLF);
    }

    /** Copies frames that were already encoded in this writer's protocol version. */
    public void writeFrames(ByteBuf encoded) {
        out.writeBytes(encoded);
    }

    /** Moves all encoded frames, including their large values, out of {@code encoded}. */
    public void writeFrames(RespBuffer encoded) {
        writeFrames(encoded, encoded.bytes().readableBytes());
    }

    /** Moves the first {@code lengthBytes} of the frames, with any large values among them. */
    public void writeFrames(RespBuffer encoded, int lengthBytes) {
        encoded.moveTo(this, lengthBytes);
    }

    /** Appends a large value, and takes ownership of it. */
    void longValue(StreamedValue value) {
        if (frames != null && value.lengthBytes() >= longFromBytes) {
            frames.add(value);
            return;
        }
        try (value) {
            int left = Math.toIntExact(value.lengthBytes());
            out.ensureWritable(left);
            while (left > 0) {
                int before = out.writerIndex();
                value.writeNext(out, left);
                left -= out.writerIndex() - before;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void line(char kind, String text) {
        out.writeByte(kind);
        ByteBufUtil.writeUtf8(out, withoutLineEnds(text));
        out.writeShort(CRLF);
    }

    private void header(char kind, long value) {
        out.ensureWritable(1 + MAX_LONG_DIGITS + Short.BYTES);
        out.writeByte(kind);
        DecimalWriter.write(value, out);
        out.writeShort(CRLF);
    }

    static boolean isSafeAsSimple(byte[] utf8) {
        for (byte b : utf8) {
            if (b == '\r' || b == '\n') {
                return false;
            }
        }
        // One client library converts the simple string OK to a non-string value.
        return !(utf8.length == 2 && utf8[0] == 'O' && utf8[1] == 'K');
    }

    private static String withoutLineEnds(String text) {
        boolean hasLineEnd = text.indexOf('\n') >= 0 || text.indexOf('\r') >= 0;
        return hasLineEnd ? text.replace('\r', ' ').replace('\n', ' ') : text;
    }

    private static String decimal(double value) {
        if (Double.isNaN(value)) {
            return "nan";
        }
        if (Double.isInfinite(value)) {
            return value > 0 ? "inf" : "-inf";
        }
        return new BigDecimal(Double.toString(value)).stripTrailingZeros().toPlainString();
    }
}
