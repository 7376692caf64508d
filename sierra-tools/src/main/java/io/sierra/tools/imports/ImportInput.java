package io.sierra.tools.imports;

import io.sierra.tools.CommandFailedException;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.ChunkedBuffer;
import io.sierra.tools.format.DateNormalizer;
import io.sierra.tools.format.EventLine;
import io.sierra.tools.format.InterruptiblePipeInput;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The input of an import: a regular file, or a pipe such as standard input. */
public final class ImportInput implements AutoCloseable {
    static final String STANDARD_INPUT = "-";

    private final String name;
    private final ImportOptions options;

    /** The input file, or null for standard input. */
    private final @Nullable Path path;

    private final @Nullable Long modifiedMillis;
    private final DateNormalizer dates = new DateNormalizer(this::parseAll);
    private @Nullable TempFile copy;
    private @Nullable InterruptiblePipeInput source;
    private @Nullable InputStream pipe;

    /** True while {@link #copy} has only the part of the pipe that was read so far. */
    private boolean isRecording;

    private boolean startsWithVersion;

    /** Checks, without consuming a pipe, that the input is readable and in a supported format. */
    public ImportInput(String argument, ImportOptions options) throws IOException {
        this.options = options;
        path = argument.equals(STANDARD_INPUT) ? null : Path.of(argument);
        name = path == null ? "standard input" : path.toString();
        if (path != null && (!Files.isReadable(path) || Files.isDirectory(path))) {
            throw new CommandFailedException("cannot read " + path);
        }
        if (path != null && Files.isRegularFile(path)) {
            ImportFileReader.open(path, options, dates).close();
            modifiedMillis = Files.getLastModifiedTime(path).toMillis();
        } else {
            modifiedMillis = null;
        }
    }

    boolean isRepeatable() {
        return modifiedMillis != null || (copy != null && !isRecording);
    }

    /** Copies a pipe to a temporary file, so that the input can be read more than once. */
    void makeRepeatable() throws IOException {
        if (isRepeatable()) {
            return;
        }
        InputStream in = pipe();

        try {
            copy = copy == null ? new TempFile() : copy;
            isRecording = false;
            in.transferTo(copy.output());
            allowExit();
        } catch (IOException e) {
            throw TempFile.failure(e);
        }
    }

    /**
     * Keeps what is read from a pipe with versions, so that {@link #makeRepeatable} may follow
     * later.
     */
    void recordIfVersioned() throws IOException {
        if (startsWithVersion) {
            try {
                copy = new TempFile();
            } catch (IOException e) {
                throw TempFile.failure(e);
            }
            isRecording = true;
        }
    }

    /** Lets a signal end the process immediately, because a long backlog may follow. */
    void allowExit() {
        Objects.requireNonNull(source).allowExit();
    }

    boolean isRecording() {
        return isRecording;
    }

    /** Reads the copy, and extends the copy from the pipe on demand. */
    private InputStream reading(TempFile file) {
        return new FilterInputStream(file.input()) {
            @Override
            public int available() throws IOException {
                return isRecording ? pipe().available() : 1; // a complete copy never pauses
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                int count = isRecording ? pipe().read(bytes, offset, length) : 0;
                try {
                    file.output().write(bytes, offset, Math.max(0, count));
                } catch (IOException e) {
                    throw TempFile.failure(e);
                }
                return super.read(bytes, offset, length);
            }
        };
    }

    /** The modification time of a regular file; null for a pipe. */
    @Nullable Long modifiedMillis() {
        return modifiedMillis;
    }

    /** Opens the input for a pass. A pipe could block, so it is not read ahead. */
    ImportFileReader open() throws IOException {
        ImportFileReader file = openForThisThread();
        if (isRepeatable()) {
            file.readAhead();
        }
        return file;
    }

    private ImportFileReader openForThisThread() throws IOException {
        if (copy != null) {
            return ImportFileReader.of(
                    name, new BufferedInputStream(reading(copy)), options, dates);
        }
        return path == null || modifiedMillis == null
                ? ImportFileReader.of(name, pipe(), options, dates)
                : ImportFileReader.open(path, options, dates);
    }

    private InputStream pipe() throws IOException {
        if (pipe == null) {
            source =
                    new InterruptiblePipeInput(
                            path == null ? System.in : Files.newInputStream(path));
            pipe = new BufferedInputStream(source);
        }
        return pipe;
    }

    /**
     * Returns true if the first event of a pipe cannot be judged without the later lines: it has an
     * order of day and month, or lacks a mapped column. Does not consume the pipe.
     */
    boolean needsWholeFile() throws IOException {
        if (isRepeatable()) {
            return false;
        }
        InputStream in = pipe();
        in.mark(Integer.MAX_VALUE);
        DateNormalizer firstDates = new DateNormalizer(() -> {});
        InputStream unclosable =
                new FilterInputStream(in) {
                    @Override
                    public void close() {}
                };
        try (ImportFileReader file = ImportFileReader.of(name, unclosable, options, firstDates)) {
            for (int i = 0; i < Importer.BATCH_LINES && !firstDates.dependsOnOrder(); i++) {
                EventLine first = parseNext(file);
                if (first != null) {
                    startsWithVersion = options.checksVersionOf(first);
                    return file.lacksMappedColumn() || firstDates.dependsOnOrder();
                }
            }
        } catch (EOFException _) {
            // The pipe has no valid event.
        } finally {
            in.reset();
            in.mark(0);
        }
        return firstDates.dependsOnOrder();
    }

    /** Shows every date of the file to {@link #dates}. */
    private void parseAll() {
        if (isRepeatable()) {
            try (ImportFileReader file = openForThisThread()) {
                while (true) {
                    var _ = parseNext(file);
                }
            } catch (IOException _) {
                // The file has ended. The pass that needs the dates reports a read error.
            }
        }
    }

    /** Returns null for a blank or invalid line, and throws EOFException after the last line. */
    private static @Nullable EventLine parseNext(ImportFileReader file) throws IOException {
        ChunkedBuffer line = CheckpointImporter.nextLineOrNull(file);
        if (line == null) {
            throw new EOFException();
        }
        try {
            return line.isBlank() ? null : file.parse(line);
        } catch (BadLineException _) {
            return null;
        }
    }

    @Override
    public void close() throws IOException {
        if (copy != null) {
            copy.close();
        }
        if (source != null) {
            source.release();
        }
    }
}
