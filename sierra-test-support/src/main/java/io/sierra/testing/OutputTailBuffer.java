package io.sierra.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;

/** Keeps the most recent bytes that were written to one or more streams. Thread-safe. */
final class OutputTailBuffer {
    private final int limit;
    private final ByteArrayOutputStream recorded = new ByteArrayOutputStream();

    OutputTailBuffer(int limit) {
        this.limit = limit;
    }

    /** Returns a stream that writes to {@code target} and records what it writes. */
    OutputStream recording(OutputStream target) {
        return new FilterOutputStream(target) {
            @Override
            public void write(int value) throws IOException {
                write(new byte[] {(byte) value}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                record(bytes, offset, length);
                target.write(bytes, offset, length);
            }
        };
    }

    /** Returns the recorded text, at most {@code limit} bytes of it, and discards it. */
    synchronized String drain() {
        truncate();
        String text = recorded.toString(UTF_8);
        recorded.reset();
        return text;
    }

    private synchronized void record(byte[] bytes, int offset, int length) {
        recorded.write(bytes, offset, length);
        if (recorded.size() > 2 * limit) {
            truncate();
        }
    }

    private void truncate() {
        byte[] all = recorded.toByteArray();
        int kept = Math.min(limit, all.length);
        recorded.reset();
        recorded.write(all, all.length - kept, kept);
    }
}
