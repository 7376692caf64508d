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

    /** Adds advice to the failure to write a temporary file. */
    static IOException failure(IOException cause) {
        return new IOException(
                "cannot copy the input to a temporary file in %s (%s); import a regular file instead, or choose another directory with SIERRA_JAVA_OPTS=-Djava.io.tmpdir=DIR"
                        .formatted(System.getProperty("java.io.tmpdir"), cause.getMessage()),
                cause);
    }

    /** Writes to the file. The caller must not close the result. */
    OutputStream output() {
        return Channels.newOutputStream(channel);
    }

    /** Reads from the beginning. Closing the result leaves the file open. */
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
