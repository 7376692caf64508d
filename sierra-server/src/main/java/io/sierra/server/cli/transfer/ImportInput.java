package io.sierra.server.cli.transfer;

import io.sierra.server.cli.tool.CommandFailedException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The input of an import: a regular file, or a pipe such as standard input. */
final class ImportInput implements AutoCloseable {
    static final String STANDARD_INPUT = "-";

    private final String name;
    private final ImportOptions options;

    /** The input file, or null for standard input. */
    private final @Nullable Path path;

    private final @Nullable Long modifiedMillis;
    private @Nullable TempFile copy;

    /** Checks, without consuming a pipe, that the input is readable and in a supported format. */
    ImportInput(String argument, ImportOptions options) throws IOException {
        this.options = options;
        path = argument.equals(STANDARD_INPUT) ? null : Path.of(argument);
        name = path == null ? "standard input" : path.toString();
        if (path != null && (!Files.isReadable(path) || Files.isDirectory(path))) {
            throw new CommandFailedException("cannot read " + path);
        }
        if (path != null && Files.isRegularFile(path)) {
            EventFile.open(path, options).close();
            modifiedMillis = Files.getLastModifiedTime(path).toMillis();
        } else {
            modifiedMillis = null;
        }
    }

    boolean isRepeatable() {
        return modifiedMillis != null || copy != null;
    }

    /** Copies a pipe to a temporary file, so that the input can be read more than once. */
    void makeRepeatable() throws IOException {
        if (isRepeatable()) {
            return;
        }
        try (InputStream in = path == null ? System.in : Files.newInputStream(path)) {
            copy = new TempFile();
            in.transferTo(copy.output());
        } catch (IOException e) {
            throw TempFile.failure(e);
        }
    }

    /** The modification time of a regular file; null for a pipe. */
    @Nullable Long modifiedMillis() {
        return modifiedMillis;
    }

    EventFile open() throws IOException {
        if (copy != null) {
            return EventFile.of(name, copy.input(), options);
        }
        return path == null
                ? EventFile.of(name, System.in, options)
                : EventFile.open(path, options);
    }

    @Override
    public void close() throws IOException {
        if (copy != null) {
            copy.close();
        }
    }
}
