package io.sierra.tools.imports;

import io.sierra.storage.io.InodeExhaustionDetector;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;

/**
 * A private temporary file that is written once and then read. On Unix it is unlinked as soon as it
 * is open, so a killed process leaves no event contents behind.
 */
public final class TempFile implements AutoCloseable {
    private final FileChannel channel;

    public TempFile() throws IOException {
        channel =
                FileChannel.open(
                        InodeExhaustionDetector.runWithDiagnosis(
                                () -> Files.createTempFile("sierradb-import", null)),
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE,
                        StandardOpenOption.DELETE_ON_CLOSE);
    }

    /** Wraps a failure to write a temporary file in a message that suggests remedies. */
    static IOException failure(IOException cause) {
        return new IOException(
                "cannot copy the input to a temporary file in %s (%s); import a regular file instead, or choose another directory with SIERRA_JAVA_OPTS=-Djava.io.tmpdir=DIR"
                        .formatted(System.getProperty("java.io.tmpdir"), cause.getMessage()),
                cause);
    }

    /** Returns a stream that writes to the file. The caller must not close it. */
    public OutputStream output() {
        return Channels.newOutputStream(channel);
    }

    /** Returns an independent stream from the beginning. Closing it leaves the file open. */
    public InputStream input() {
        return inputFrom(0);
    }

    InputStream inputFrom(long start) {
        return new InputStream() {
            private long position = start;

            @Override
            public int read() throws IOException {
                byte[] next = new byte[1];
                return read(next, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(next[0]);
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                int count = channel.read(ByteBuffer.wrap(bytes, offset, length), position);
                position += Math.max(0, count);
                return count;
            }
        };
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
