package io.sierra.server.cli.transfer;

import io.sierra.server.cli.tool.CommandFailedException;
import io.sierra.storage.internal.HeapPlan;
import java.io.BufferedInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Reads an import file line by line, decompressing gzip if necessary. */
final class EventFile implements AutoCloseable {
    /**
     * A line may take two fifths of the heap, because its contents are also held as characters and
     * as bytes. With the default heap this fits a 32 MiB payload with every byte escaped.
     */
    private static final int MAX_LINE_BYTES =
            (int) Math.min(Integer.MAX_VALUE / 2, HeapPlan.CURRENT.heapBytes() / 5 * 2);

    private static final Pattern GZIP_SUFFIX = Pattern.compile("\\.gz$", Pattern.CASE_INSENSITIVE);

    private final String name;
    private final @Nullable String source;
    private final CountingInputStream counting;
    private final InputStream text;
    private final LineReader lines;
    private final long lengthBytes;

    record Location(String file, long lineNumber) {
        @Override
        public String toString() {
            return file + ", line " + lineNumber;
        }
    }

    private EventFile(String name, @Nullable String source, InputStream raw, long lengthBytes)
            throws IOException {
        this.name = name;
        this.source = source;
        this.lengthBytes = lengthBytes;
        counting = new CountingInputStream(raw);
        text = decompressed(new BufferedInputStream(counting));
        lines = new LineReader(text, MAX_LINE_BYTES);
    }

    /** Opens a file; throws CommandFailedException if it has an {@link UnsupportedImportFormat}. */
    static EventFile open(Path file) throws IOException {
        return validateFormat(
                new EventFile(
                        file.toString(),
                        sourceOf(file),
                        Files.newInputStream(file),
                        Files.size(file)));
    }

    /** Wraps an input stream of unknown length. */
    static EventFile of(String name, InputStream in) throws IOException {
        return validateFormat(new EventFile(name, /* source= */ null, in, -1));
    }

    /** Returns the source name for derived ids, or null for a pipe such as /dev/fd/63. */
    private static @Nullable String sourceOf(Path file) {
        return Files.isRegularFile(file)
                ? GZIP_SUFFIX.matcher(String.valueOf(file.getFileName())).replaceFirst("")
                : null;
    }

    private static InputStream decompressed(BufferedInputStream in) throws IOException {
        in.mark(2);
        boolean isGzip = (in.read() | in.read() << Byte.SIZE) == StrictGzipInputStream.MAGIC;
        in.reset();
        return isGzip ? new StrictGzipInputStream(in) : in;
    }

    private static EventFile validateFormat(EventFile file) throws IOException {
        try {
            UnsupportedImportFormat.of(file.head())
                    .ifPresent(format -> {
                        throw new CommandFailedException(file.name + " " + format.problem());
                    });
            return file;
        } catch (IOException | RuntimeException e) {
            file.close();
            throw e;
        }
    }

    private byte[] head() throws IOException {
        try {
            return lines.peek(UnsupportedImportFormat.HEAD_BYTES);
        } catch (IOException e) {
            throw unreadable(e);
        }
    }

    /** Like {@link LineReader#next}, but an I/O error names the file and the line number. */
    @Nullable ChunkedBuffer readLine() throws IOException, BadLineException {
        try {
            return lines.next();
        } catch (IOException e) {
            throw unreadable(e);
        }
    }

    private IOException unreadable(IOException cause) {
        return new IOException(
                "%s cannot be read from line %d on: %s"
                        .formatted(name, lines.completeLines() + 1, cause.getMessage()),
                cause);
    }

    /** Returns the file name without directory and {@code .gz}, or null if it is unknown. */
    @Nullable String source() {
        return source;
    }

    Location location() {
        return new Location(name, lines.lineNumber());
    }

    /** Returns the fraction of the file read so far, or NaN if the length is unknown. */
    double fractionRead() {
        return lengthBytes <= 0 ? Double.NaN : (double) counting.count / lengthBytes;
    }

    @Override
    public void close() throws IOException {
        text.close();
    }

    private static final class CountingInputStream extends FilterInputStream {
        private long count;

        CountingInputStream(InputStream in) {
            super(in);
        }

        @Override
        public int read() throws IOException {
            int value = super.read();
            count += value < 0 ? 0 : 1;
            return value;
        }

        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
            int read = super.read(bytes, offset, length);
            count += Math.max(0, read);
            return read;
        }
    }
}
