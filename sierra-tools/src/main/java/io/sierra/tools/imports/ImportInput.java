package io.sierra.tools.imports;

import io.sierra.tools.CommandFailedException;
import io.sierra.tools.format.BadLineException;
import io.sierra.tools.format.ChunkedBuffer;
import io.sierra.tools.format.DateNormalizer;
import io.sierra.tools.format.EventLine;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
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
    private @Nullable RecordedPipe pipe;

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
        return modifiedMillis != null || (pipe != null && pipe.isComplete());
    }

    /** Copies a pipe to a temporary file, so that the input can be read more than once. */
    void makeRepeatable() throws IOException {
        if (!isRepeatable()) {
            pipe().complete();
        }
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
        return path == null || modifiedMillis == null
                ? ImportFileReader.of(name, pipe().open(), options, dates)
                : ImportFileReader.open(path, options, dates);
    }

    private RecordedPipe pipe() throws IOException {
        if (pipe == null) {
            pipe = new RecordedPipe(path == null ? System.in : Files.newInputStream(path));
        }
        return pipe;
    }

    /** Returns true if the producer of a pipe has already finished. Does not consume the pipe. */
    boolean isShortPipe() throws IOException {
        return pipe().isShort();
    }

    /**
     * Returns why the first event of a pipe cannot be judged without the later lines, or null if it
     * can. Does not consume the pipe.
     */
    @Nullable String reasonToReadAll() throws IOException {
        InputStream in = pipe().forPeeking();
        in.mark(Integer.MAX_VALUE);
        DateNormalizer firstDates = new DateNormalizer(() -> {});
        InputStream unclosable =
                new FilterInputStream(in) {
                    @Override
                    public void close() {}
                };
        try (ImportFileReader file = ImportFileReader.of(name, unclosable, options, firstDates)) {
            for (int i = 0; i < BatchLimits.LINES && !firstDates.dependsOnOrder(); i++) {
                EventLine first = parseNext(file);
                if (first != null) {
                    if (first.isExported()) {
                        return "an export is validated as a whole";
                    }
                    if (file.lacksMappedColumn()) {
                        return "the first event lacks a mapped field";
                    }
                    break;
                }
            }
        } catch (EOFException _) {
            // The pipe has no valid event.
        } finally {
            in.reset();
            in.mark(0);
        }
        return firstDates.dependsOnOrder() ? "the first event has a date like 31/01/2024" : null;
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
        if (pipe != null) {
            pipe.close();
        }
    }
}
