package io.sierra.tools.exports;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.storage.io.FileAccess;
import io.sierra.storage.io.InodeExhaustionDetector;
import java.io.Closeable;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The destination of an export. Pipes and devices receive the events immediately. A regular file
 * changes only once the export is complete, and keeps its owner, its links and its mode, except
 * that {@linkplain FileAccess others lose their access}. Any other destination of a failed export
 * ends with a line that is not JSON, so that its reader fails too.
 */
final class ExportOutput implements Closeable {
    private static final Path STANDARD_OUTPUT = Path.of("/dev/stdout");

    /**
     * The names of inherited descriptors, which the shell has already truncated if it was told to.
     */
    private static final Pattern DESCRIPTOR =
            Pattern.compile("/dev/stderr|/(dev|proc/\\w+)/fd/\\d+");

    private static final byte[] FAILURE_LINE =
            "\nthe export failed and this output is incomplete\n".getBytes(UTF_8);

    /** Null for standard output. */
    private final @Nullable Path file;

    private @Nullable OutputStream stream;

    /** Holds the incomplete export; null if {@link #stream} writes to the destination. */
    private @Nullable Path partialFile;

    private boolean isCommitted;

    private ExportOutput(@Nullable Path file, @Nullable OutputStream stream) {
        this.file = file;
        this.stream = stream;
    }

    /** Waits for the reader of a named pipe, but does not change a regular file yet. */
    static ExportOutput open(@Nullable Path path) throws IOException {
        if (path == null || namesStandardOutput(path)) {
            return new ExportOutput(/* file= */ null, new FileOutputStream(FileDescriptor.out));
        }
        if (!Files.exists(path)) {
            return new ExportOutput(path, /* stream= */ null);
        }
        if (!Files.isRegularFile(path)) {
            return new ExportOutput(path, Files.newOutputStream(path));
        }
        return DESCRIPTOR.matcher(path.toString()).matches()
                ? new ExportOutput(path, Files.newOutputStream(path, StandardOpenOption.APPEND))
                : new ExportOutput(path.toRealPath(), /* stream= */ null);
    }

    private static boolean namesStandardOutput(Path file) throws IOException {
        return file.toString().equals("-")
                || (Files.isSymbolicLink(file)
                        && Files.exists(file)
                        && Files.exists(STANDARD_OUTPUT)
                        && Files.isSameFile(file, STANDARD_OUTPUT));
    }

    OutputStream stream() throws IOException {
        if (stream == null) {
            stream =
                    InodeExhaustionDetector.runWithDiagnosis(
                            () -> openRegularFile(Objects.requireNonNull(file)));
        }
        return stream;
    }

    private OutputStream openRegularFile(Path target) throws IOException {
        boolean isDanglingLink = Files.isSymbolicLink(target);
        if (isDanglingLink || !Files.isWritable(target.resolveSibling("."))) {
            return FileAccess.newOutputStream(target);
        }
        partialFile = Path.of(target + ".part");
        return create(partialFile, target);
    }

    /** Keeps the partial file private if the destination may be private. */
    private static OutputStream create(Path partialFile, Path file) throws IOException {
        Files.deleteIfExists(partialFile);
        if (hasMode(file)) {
            Files.createFile(
                    partialFile,
                    PosixFilePermissions.asFileAttribute(
                            PosixFilePermissions.fromString("rw-------")));
        }
        return FileAccess.newOutputStream(partialFile);
    }

    private static boolean hasMode(Path file) {
        return Files.exists(file)
                && file.getFileSystem().supportedFileAttributeViews().contains("unix");
    }

    boolean isStandardOutput() {
        return file == null;
    }

    /** Publishes the complete export. */
    void commit() throws IOException {
        stream().close();
        isCommitted = true;
        Path complete = partialFile;
        if (file != null
                && complete != null
                && (hasHardLinks(file) || !tryRename(complete, file))) {
            try (OutputStream target = FileAccess.newOutputStream(file)) {
                Files.copy(complete, target);
            } catch (IOException e) {
                partialFile = null; // keeps the only complete copy
                throw new IOException(
                        "cannot write %s (%s); the complete export is in %s"
                                .formatted(file, e, complete),
                        e);
            }
        }
    }

    private static boolean hasHardLinks(Path file) throws IOException {
        return hasMode(file) && (int) Files.getAttribute(file, "unix:nlink") > 1;
    }

    /** Returns false if the file cannot be replaced, like a mount point or another user's file. */
    private static boolean tryRename(Path partialFile, Path file) throws IOException {
        try {
            if (hasMode(file)) {
                FileAccess.restrictAccess(file);
                PosixFileAttributes existing =
                        Files.readAttributes(file, PosixFileAttributes.class);
                PosixFileAttributeView replacement =
                        Files.getFileAttributeView(partialFile, PosixFileAttributeView.class);
                replacement.setOwner(existing.owner());
                replacement.setGroup(existing.group());
                replacement.setPermissions(existing.permissions());
            }
            Files.move(partialFile, file, StandardCopyOption.ATOMIC_MOVE);
            return true;
        } catch (FileSystemException _) {
            return false;
        }
    }

    @Override
    public void close() throws IOException {
        try {
            if (stream != null && !isCommitted) {
                stream.write(FAILURE_LINE);
            }
        } catch (IOException _) {
            // The destination is the reason for the failure.
        }
        try {
            if (stream != null && !isStandardOutput()) {
                stream.close();
            }
        } finally {
            if (partialFile != null) {
                Files.deleteIfExists(partialFile);
            }
        }
    }
}
