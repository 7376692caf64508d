package io.sierra.tools.exports;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/**
 * Holds back the end of the last JSON line until the stream is closed. The reader of an export that
 * was killed therefore gets an invalid line, instead of a shorter export.
 */
final class UnfinishedLineOutputStream extends OutputStream {
    private final OutputStream out;
    private final ByteArrayOutputStream lineEnd = new ByteArrayOutputStream();

    UnfinishedLineOutputStream(OutputStream out) {
        this.out = out;
    }

    @Override
    public void write(int value) throws IOException {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        int end = offset + length;
        while (end > offset && (bytes[end - 1] == '}' || bytes[end - 1] == '\n')) {
            end--;
        }
        if (end > offset) {
            releaseLineEnd();
            out.write(bytes, offset, end - offset);
        }
        lineEnd.write(bytes, end, offset + length - end);
    }

    private void releaseLineEnd() throws IOException {
        lineEnd.writeTo(out);
        lineEnd.reset();
    }

    @Override
    public void close() throws IOException {
        try (out) {
            releaseLineEnd();
        }
    }
}
