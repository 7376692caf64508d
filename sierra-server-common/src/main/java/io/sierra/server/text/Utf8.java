package io.sierra.server.text;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.sierra.storage.read.StoredBytes;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;

/** Checks whether bytes are valid UTF-8, with a fast path for ASCII. */
public final class Utf8 {
    private static final int PART_BYTES = 16 << 10;

    private Utf8() {}

    /** Returns the length of a text in UTF-8, without encoding it. */
    public static int lengthOf(String text) {
        return ByteBufUtil.utf8Bytes(text);
    }

    public static boolean isValid(byte[] bytes) {
        return isValid(bytes, bytes.length);
    }

    /** Returns true if the first {@code length} bytes are valid UTF-8. Fast for ASCII. */
    public static boolean isValid(byte[] bytes, int length) {
        return ByteSearch.indexOfNonAscii(bytes, 0, length) == length
                || ByteBufUtil.isText(
                        Unpooled.wrappedBuffer(bytes), 0, length, StandardCharsets.UTF_8);
    }

    /** Returns true if the data is valid UTF-8. Reads it in chunks, because it may be large. */
    public static boolean isValid(StoredBytes bytes) throws IOException {
        CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        ByteBuffer part = ByteBuffer.allocate(PART_BYTES);
        CharBuffer characters = CharBuffer.allocate(PART_BYTES); // at most one per byte
        int offset = 0;
        boolean isLast = false;
        while (!isLast) {
            // The buffer may still hold the start of a character from the previous chunk.
            int length = Math.min(part.remaining(), bytes.lengthBytes() - offset);
            bytes.copy(offset, part.limit(part.position() + length));
            offset += length;
            isLast = offset == bytes.lengthBytes();
            if (decoder.decode(part.flip(), characters.clear(), isLast).isError()) {
                return false;
            }
            part.compact();
        }
        return true;
    }
}
