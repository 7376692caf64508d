package io.sierra.tools.format;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import io.sierra.server.text.ByteSearch;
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
import java.util.Collections;
import java.util.List;

/** A byte buffer that grows in blocks, so that a long line is never copied by a resize. */
public final class ChunkedBuffer extends OutputStream {
    private static final int BLOCK_BYTES = 512;

    private final List<byte[]> blocks = new ArrayList<>();
    private int lengthBytes;

    @Override
    public void write(int value) {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        int end = offset + length;
        for (int next = offset; next < end; ) {
            if (lengthBytes == blocks.size() * BLOCK_BYTES) {
                blocks.add(new byte[BLOCK_BYTES]);
            }
            int start = lengthBytes % BLOCK_BYTES;
            int count = Math.min(end - next, BLOCK_BYTES - start);
            System.arraycopy(bytes, next, blocks.getLast(), start, count);
            next += count;
            lengthBytes += count;
        }
    }

    public int lengthBytes() {
        return lengthBytes;
    }

    byte at(int index) {
        return blocks.get(index / BLOCK_BYTES)[index % BLOCK_BYTES];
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
            System.arraycopy(blocks.get(next / BLOCK_BYTES), offset, copy, next - start, count);
            next += count;
        }
        return copy;
    }

    InputStream stream() {
        List<InputStream> streams = new ArrayList<>(blocks.size());
        for (int i = 0; i < blocks.size(); i++) {
            streams.add(new ByteArrayInputStream(blocks.get(i), 0, lengthOf(i)));
        }
        return new SequenceInputStream(Collections.enumeration(streams));
    }

    JsonParser parser(JsonFactory factory) throws IOException {
        return blocks.size() == 1
                ? factory.createParser(blocks.getFirst(), 0, lengthBytes)
                : factory.createParser(stream());
    }

    public void addTo(MessageDigest digest) {
        for (int i = 0; i < blocks.size(); i++) {
            digest.update(blocks.get(i), 0, lengthOf(i));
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
        for (int i = 0; i < blocks.size() && index == i * BLOCK_BYTES; i++) {
            index += ByteSearch.indexOf('\\', blocks.get(i), 0, lengthOf(i));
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
        return isAscii() || isDecodable();
    }

    private boolean isAscii() {
        for (int i = 0; i < blocks.size(); i++) {
            if (ByteSearch.nonAscii(blocks.get(i), 0, lengthOf(i)) < lengthOf(i)) {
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
