package io.sierra.server.commands;

import com.fasterxml.jackson.core.io.CharTypes;
import io.netty.buffer.ByteBuf;
import io.sierra.server.resp.StreamedValue;
import io.sierra.storage.read.StoredBytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/** Streams a large value as a quoted JSON string, either as escaped text or in base64. */
final class StreamedJsonString implements StreamedValue {
    /** By ASCII code: the escape letter, 0 for no escape, or negative for a hex escape. */
    private static final int[] ESCAPES = CharTypes.get7BitOutputEscapes();

    private static final byte[] HEX = "0123456789ABCDEF".getBytes(StandardCharsets.US_ASCII);
    private static final int CODE_LENGTH = "\\u0000".length();
    private static final int WINDOW_BYTES = 12 << 10;

    private final StoredBytes data;
    private final Encoding encoding;
    private final long lengthBytes;
    private int offset;

    private enum Encoding {
        TEXT,
        BASE64
    }

    private StreamedJsonString(StoredBytes data, Encoding encoding, long lengthBytes) {
        this.data = data;
        this.encoding = encoding;
        this.lengthBytes = lengthBytes;
    }

    static StreamedJsonString ofText(StoredBytes utf8) throws IOException {
        long length = 2;
        byte[] window = new byte[WINDOW_BYTES];
        for (int at = 0; at < utf8.lengthBytes(); at += window.length) {
            int count = Math.min(window.length, utf8.lengthBytes() - at);
            utf8.copy(at, ByteBuffer.wrap(window, 0, count));
            for (int i = 0; i < count; i++) {
                length += encodedLength(window[i]);
            }
        }
        return new StreamedJsonString(utf8, Encoding.TEXT, length);
    }

    static StreamedJsonString ofBytes(StoredBytes bytes) {
        return new StreamedJsonString(
                bytes, Encoding.BASE64, 2 + 4 * Math.ceilDiv((long) bytes.lengthBytes(), 3));
    }

    @Override
    public long lengthBytes() {
        return lengthBytes;
    }

    @Override
    public int heapBytes() {
        return data.heapBytes();
    }

    @Override
    public void writeNext(ByteBuf out, int wantedBytes) throws IOException {
        if (offset == 0) {
            out.writeByte('"');
        }
        byte[] window = new byte[Math.min(WINDOW_BYTES, data.lengthBytes() - offset)];
        data.copy(offset, ByteBuffer.wrap(window));
        offset += window.length;
        switch (encoding) {
            case TEXT -> writeEscaped(window, out);
            case BASE64 -> out.writeBytes(Base64.getEncoder().encode(window));
        }
        if (offset == data.lengthBytes()) {
            out.writeByte('"');
        }
    }

    static void writeEscaped(byte[] text, ByteBuf out) {
        byte[] escaped = new byte[CODE_LENGTH * text.length];
        int length = 0;
        for (byte next : text) {
            int escape = next < 0 ? 0 : ESCAPES[next];
            if (escape == 0) {
                escaped[length++] = next;
                continue;
            }
            escaped[length++] = '\\';
            if (escape > 0) {
                escaped[length++] = (byte) escape;
            } else {
                escaped[length++] = 'u';
                escaped[length++] = '0';
                escaped[length++] = '0';
                escaped[length++] = HEX[next >> 4];
                escaped[length++] = HEX[next & 0xF];
            }
        }
        out.writeBytes(escaped, 0, length);
    }

    private static int encodedLength(byte next) {
        int escape = next < 0 ? 0 : ESCAPES[next];
        return escape == 0 ? 1 : escape > 0 ? 2 : CODE_LENGTH;
    }

    @Override
    public void close() {
        data.close();
    }
}
