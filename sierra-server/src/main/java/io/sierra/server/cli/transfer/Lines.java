package io.sierra.server.cli.transfer;

import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Splits a text in UTF-8 into lines. They end with LF or CRLF; the last one may end without. Each
 * may begin with a byte-order mark, since files with one may have been joined.
 */
final class Lines {
    private static final int BUFFER_BYTES = 1 << 16;
    private static final byte[] BYTE_ORDER_MARK = {(byte) 0xEF, (byte) 0xBB, (byte) 0xBF};

    private final InputStream in;
    private final int maxLineBytes;
    private final byte[] buffer = new byte[BUFFER_BYTES];
    private int next;
    private int end;
    private long lineNumber;
    private boolean isInLine;

    /**
     * The lines of a stream.
     *
     * @param maxLineBytes the content of a longer line is dropped
     */
    Lines(InputStream in, int maxLineBytes) {
        this.in = in;
        this.maxLineBytes = maxLineBytes;
    }

    /** Number of the last line that was read, from 1. */
    long lineNumber() {
        return lineNumber;
    }

    /** Number of lines that were read to their end. */
    long completeLines() {
        return isInLine ? lineNumber - 1 : lineNumber;
    }

    /** The next bytes, without consuming them; fewer at the end. */
    byte[] peek(int lengthBytes) throws IOException {
        while (end - next < lengthBytes && readMore()) {
            // The buffer has more bytes now.
        }
        return Arrays.copyOfRange(buffer, next, Math.min(end, next + lengthBytes));
    }

    /**
     * The next line without its end, or null after the last one.
     *
     * @throws BadLineException if it is too long; the next call gives the one after it
     */
    @Nullable ByteBlocks next() throws IOException, BadLineException {
        while (isInLine) {
            takeTo(new ByteBlocks());
        }
        byte[] head = peek(BYTE_ORDER_MARK.length);
        if (head.length == 0) {
            return null;
        }
        next += Arrays.equals(head, BYTE_ORDER_MARK) ? BYTE_ORDER_MARK.length : 0;
        lineNumber++;
        isInLine = true;
        ByteBlocks line = new ByteBlocks();
        while (isInLine) {
            takeTo(line);
            if (line.lengthBytes() > maxLineBytes) {
                throw new BadLineException(
                        "the line exceeds the memory limit of %,d bytes;".formatted(maxLineBytes)
                                + " increase the heap, for example with SIERRA_HEAP=2g");
            }
        }
        line.removeLast('\r');
        return line;
    }

    /** Moves the line's bytes from the buffer, up to its end. */
    private void takeTo(ByteBlocks line) throws IOException {
        int lineEnd = next;
        while (lineEnd < end && buffer[lineEnd] != '\n') {
            lineEnd++;
        }
        line.write(buffer, next, lineEnd - next);
        if (lineEnd < end) {
            next = lineEnd + 1;
            isInLine = false;
        } else {
            next = end;
            isInLine = readMore();
        }
    }

    /** Fills the buffer, which must have room once its consumed bytes are dropped. */
    private boolean readMore() throws IOException {
        System.arraycopy(buffer, next, buffer, 0, end - next);
        end -= next;
        next = 0;
        int count = in.read(buffer, end, buffer.length - end);
        end += Math.max(0, count);
        return count >= 0;
    }
}
