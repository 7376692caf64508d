package io.sierra.tools.imports;

import io.sierra.tools.format.InterruptiblePipeInput;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import org.jspecify.annotations.Nullable;

/**
 * A pipe whose bytes are also written to a temporary file, so that an import that has begun can
 * still validate the whole input. A pipe may never end, so the recording has a limit.
 */
final class RecordedPipe implements AutoCloseable {
    private static final long MAX_RECORDED_BYTES = 1L << 30;

    /** A pipe that ends within these bytes, and without a pause, is read like a file. */
    private static final int SHORT_PIPE_BYTES = 1 << 20;

    private final InterruptiblePipeInput source;
    private final InputStream pipe;
    private @Nullable TempFile copy;
    private long recordedBytes;

    /** Why the recording has stopped, or null if the copy has all bytes that were read. */
    private @Nullable IOException failure;

    private boolean isComplete;

    RecordedPipe(InputStream raw) {
        source = new InterruptiblePipeInput(raw);
        pipe = new BufferedInputStream(source);
    }

    /** Returns the pipe itself. The caller must reset it to the start after reading. */
    InputStream forPeeking() {
        return pipe;
    }

    /** Returns true if the producer has already written everything. Consumes nothing. */
    boolean isShort() throws IOException {
        pipe.mark(SHORT_PIPE_BYTES + 1);
        int skipped = 0;
        while (skipped < SHORT_PIPE_BYTES && pipe.available() > 0) {
            skipped +=
                    pipe.readNBytes(Math.min(pipe.available(), SHORT_PIPE_BYTES - skipped)).length;
        }
        pipe.reset();
        pipe.mark(0);
        return source.hasEnded();
    }

    boolean isComplete() {
        return isComplete;
    }

    /** Reads the pipe to its end. */
    void complete() throws IOException {
        if (failure != null) {
            throw TempFile.failure(failure);
        }
        try {
            pipe.transferTo(copy().output());
        } catch (IOException e) {
            throw TempFile.failure(e);
        }
        isComplete = true;
        source.allowExit(); // a long backlog may follow
    }

    private TempFile copy() throws IOException {
        if (copy == null) {
            copy = new TempFile();
        }
        return copy;
    }

    /** Reads from the start. Before {@link #complete}, only one stream may be opened. */
    InputStream open() {
        return new InputStream() {
            private long position;

            @Override
            public int available() throws IOException {
                return isComplete ? 1 : pipe.available(); // a complete copy never pauses
            }

            @Override
            public int read() throws IOException {
                byte[] next = new byte[1];
                return read(next, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(next[0]);
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                int count =
                        isComplete
                                ? copy().inputFrom(position).read(bytes, offset, length)
                                : readAndRecord(bytes, offset, length);
                position += Math.max(0, count);
                return count;
            }
        };
    }

    private int readAndRecord(byte[] bytes, int offset, int length) throws IOException {
        int count = pipe.read(bytes, offset, length);
        if (count > 0 && failure == null) {
            recordedBytes += count;
            try {
                if (recordedBytes > MAX_RECORDED_BYTES) {
                    throw new IOException("more than 1 GB has already been imported");
                }
                copy().output().write(bytes, offset, count);
            } catch (IOException e) {
                failure = e; // matters only if a line must wait
                closeCopy();
            }
        }
        return count;
    }

    private void closeCopy() throws IOException {
        if (copy != null) {
            copy.close();
        }
    }

    @Override
    public void close() throws IOException {
        try {
            closeCopy();
        } finally {
            source.release();
        }
    }
}
