package io.sierra.server.cli.transfer;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;

/**
 * A private temporary file that is written once and then read by one reader at a time. On Unix it
 * is unlinked as soon as it is open, so a killed process leaves no event contents behind.
 */
final class TempFile implements AutoCloseable {
    private final FileChannel channel;

    TempFile() throws IOException {
        channel =
                FileChannel.open(
                        Files.createTempFile("sierradb-import", null),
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
    OutputStream output() {
        return Channels.newOutputStream(channel);
    }

    /** Returns a stream that reads from the beginning. Closing it leaves the file open. */
    InputStream input() throws IOException {
        return new FilterInputStream(Channels.newInputStream(channel.position(0))) {
            @Override
            public void close() {}
        };
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
