package io.sierra.tools.format;

import io.sierra.server.text.ByteSearch;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Splits UTF-8 input into lines ending in LF or CRLF; the last line may be unterminated. A
 * byte-order mark is skipped at the start of any line, since files may have been concatenated.
 */
public final class LineReader implements RecordReader {
    private static final int BUFFER_BYTES = 1 << 16;
    private static final byte[] BYTE_ORDER_MARK = {(byte) 0xEF, (byte) 0xBB, (byte) 0xBF};

    private final InputStream in;
    private final int maxLineBytes;
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private int next;
    private int end;
    private long lineNumber;
    private boolean isInLine;

    /** Creates a reader that rejects lines longer than {@code maxLineBytes}. */
    public LineReader(InputStream in, int maxLineBytes) {
        this.in = in;
        this.maxLineBytes = maxLineBytes;
    }

    @Override
    public long lineNumber() {
        return lineNumber;
    }

    @Override
    public long completeLines() {
        return isInLine ? lineNumber - 1 : lineNumber;
    }

    /** Returns up to {@code lengthBytes} upcoming bytes without consuming them. */
    public byte[] peek(int lengthBytes) throws IOException {
        fill(lengthBytes);
        return Arrays.copyOfRange(buffer, next, Math.min(end, next + lengthBytes));
    }

    /** Returns the number of bytes that {@link #peek} can return without reading. */
    public int bufferedBytes() {
        return end - next;
    }

    /**
     * Returns the next line without its terminator, or null at the end of the input.
     *
     * @throws BadLineException if the line is too long; the next call skips to the following line
     */
    @Override
    public @Nullable ChunkedBuffer next() throws IOException, BadLineException {
        while (isInLine) {
            drainInto(new ChunkedBuffer());
        }
        fill(BYTE_ORDER_MARK.length);
        if (next == end) {
            return null;
        }
        skipByteOrderMark();
        lineNumber++;
        isInLine = true;
        ChunkedBuffer line = new ChunkedBuffer();
        while (isInLine) {
            drainInto(line);
            if (line.lengthBytes() > maxLineBytes) {
                throw new BadLineException(
                        "the line exceeds the memory limit of %,d bytes;".formatted(maxLineBytes)
                                + " increase the heap, for example with SIERRA_HEAP=2g");
            }
        }
        line.removeLast('\r');
        return line;
    }

    /** Returns the unread input, without a byte-order mark, for a reader of another format. */
    public InputStream remaining() throws IOException {
        fill(BYTE_ORDER_MARK.length);
        skipByteOrderMark();
        return new SequenceInputStream(new ByteArrayInputStream(buffer, next, end - next), in);
    }

    private void fill(int lengthBytes) throws IOException {
        while (end - next < lengthBytes && readMore()) {
            // Keep filling the buffer.
        }
    }

    private void skipByteOrderMark() {
        int length = BYTE_ORDER_MARK.length;
        if (Arrays.equals(buffer, next, Math.min(end, next + length), BYTE_ORDER_MARK, 0, length)) {
            next += length;
        }
    }

    /** Moves buffered bytes into {@code line}, up to the end of the line. */
    private void drainInto(ChunkedBuffer line) throws IOException {
        int lineEnd = ByteSearch.indexOf('\n', buffer, next, end);
        line.write(buffer, next, lineEnd - next);
        if (lineEnd < end) {
            next = lineEnd + 1;
            isInLine = false;
        } else {
            next = end;
            isInLine = readMore();
        }
    }

    /** Compacts and refills the buffer, which must not be full; returns false at end of input. */
    private boolean readMore() throws IOException {
        System.arraycopy(buffer, next, buffer, 0, end - next);
        end -= next;
        next = 0;
        int count = in.read(buffer, end, buffer.length - end);
        end += Math.max(0, count);
        return count >= 0;
    }
}
