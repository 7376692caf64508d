package io.sierra.tools.format;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import io.sierra.server.text.ByteSearch;
import io.sierra.server.text.Utf8;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;

/**
 * A byte buffer that grows in blocks, so that a long line is never copied by a resize. Only the
 * first block starts small, so a typical line is a single array of about its own size.
 */
public final class ChunkedBuffer extends OutputStream {
    private static final int BLOCK_BYTES = 1 << 13;
    private static final byte[] NO_BYTES = new byte[0];

    private byte[] first = NO_BYTES;
    private final List<byte[]> later = new ArrayList<>();
    private int lengthBytes;

    @Override
    public void write(int value) {
        blockWithSpace(1)[lengthBytes % BLOCK_BYTES] = (byte) value;
        lengthBytes++;
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        int end = offset + length;
        for (int next = offset; next < end; ) {
            int start = lengthBytes % BLOCK_BYTES;
            int count = Math.min(end - next, BLOCK_BYTES - start);
            System.arraycopy(bytes, next, blockWithSpace(count), start, count);
            next += count;
            lengthBytes += count;
        }
    }

    /** Returns the block for the next {@code count} bytes, which must not cross a block's end. */
    private byte[] blockWithSpace(int count) {
        int index = lengthBytes / BLOCK_BYTES;
        if (index == 0 && lengthBytes + count > first.length) {
            first =
                    Arrays.copyOf(
                            first, Math.clamp(2L * first.length, lengthBytes + count, BLOCK_BYTES));
        } else if (index > later.size()) {
            later.add(new byte[BLOCK_BYTES]);
        }
        return block(index);
    }

    private byte[] block(int index) {
        return index == 0 ? first : later.get(index - 1);
    }

    private int blockCount() {
        return later.size() + 1;
    }

    /** Returns true if the contents are so short that copies of them do not matter. */
    boolean isShort() {
        return later.isEmpty();
    }

    public int lengthBytes() {
        return lengthBytes;
    }

    byte at(int index) {
        return block(index / BLOCK_BYTES)[index % BLOCK_BYTES];
    }

    void removeLast(char expected) {
        if (lengthBytes > 0 && at(lengthBytes - 1) == expected) {
            lengthBytes--;
        }
    }

    /** Copies the bytes from {@code start} (inclusive) to {@code end} (exclusive). */
    byte[] copy(int start, int end) {
        byte[] copy = new byte[end - start];
        for (int next = start; next < end; ) {
            int offset = next % BLOCK_BYTES;
            int count = Math.min(end - next, BLOCK_BYTES - offset);
            System.arraycopy(block(next / BLOCK_BYTES), offset, copy, next - start, count);
            next += count;
        }
        return copy;
    }

    /** Returns the contents, which the caller must not modify. Copies them only if necessary. */
    byte[] bytes() {
        return first.length == lengthBytes ? first : copy(0, lengthBytes);
    }

    InputStream stream() {
        List<InputStream> streams = new ArrayList<>(blockCount());
        for (int i = 0; i < blockCount(); i++) {
            streams.add(new ByteArrayInputStream(block(i), 0, lengthOf(i)));
        }
        return new SequenceInputStream(Collections.enumeration(streams));
    }

    JsonParser parser(JsonFactory factory) throws IOException {
        return isShort()
                ? factory.createParser(first, 0, lengthBytes)
                : factory.createParser(stream());
    }

    public void addTo(MessageDigest digest) {
        for (int i = 0; i < blockCount(); i++) {
            digest.update(block(i), 0, lengthOf(i));
        }
    }

    /** Counts the UTF-8 characters that start before {@code end}, which may be past the end. */
    int countCharacters(int end) {
        int count = 0;
        for (int i = 0; i < Math.min(end, lengthBytes); i++) {
            boolean isContinuation = (at(i) & 0xC0) == 0x80;
            count += isContinuation ? 0 : 1;
        }
        return count + Math.max(0, end - lengthBytes);
    }

    /** Counts the pairs of backslashes before a letter of a JSON escape; -1 if one is unpaired. */
    public int doubledBackslashes() {
        int pairs = 0;
        boolean isEscaped = false;
        for (int i = firstBackslash(); i < lengthBytes - 1; i++) {
            boolean isBackslash = at(i) == '\\';
            if (isEscaped && !isBackslash) {
                return -1;
            }
            pairs += isEscaped && "\"\\nrtu".indexOf(at(i + 1)) >= 0 ? 1 : 0;
            isEscaped = isBackslash && !isEscaped;
        }
        return pairs;
    }

    private int firstBackslash() {
        int index = 0;
        for (int i = 0; i < blockCount() && index == i * BLOCK_BYTES; i++) {
            index += ByteSearch.indexOf('\\', block(i), 0, lengthOf(i));
        }
        return index;
    }

    public boolean isBlank() {
        for (int i = 0; i < lengthBytes; i++) {
            if (" \t\r".indexOf(at(i)) < 0) {
                return false;
            }
        }
        return true;
    }

    boolean isUtf8() {
        return isShort() ? Utf8.isValid(first, lengthBytes) : isAscii() || isDecodable();
    }

    private boolean isAscii() {
        for (int i = 0; i < blockCount(); i++) {
            if (ByteSearch.indexOfNonAscii(block(i), 0, lengthOf(i)) < lengthOf(i)) {
                return false;
            }
        }
        return true;
    }

    private boolean isDecodable() {
        try (InputStreamReader text =
                new InputStreamReader(stream(), StandardCharsets.UTF_8.newDecoder())) {
            var _ = text.skip(lengthBytes + 1L); // unlike transferTo, sizes its buffer to the line
            return true;
        } catch (CharacterCodingException _) {
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "unexpected I/O error while reading an in-memory buffer", e);
        }
    }

    private int lengthOf(int block) {
        return Math.min(BLOCK_BYTES, lengthBytes - block * BLOCK_BYTES);
    }
}
