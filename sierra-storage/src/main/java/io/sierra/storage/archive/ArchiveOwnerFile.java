package io.sierra.storage.archive;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The file in a cold storage directory that names the data directory which owns it. */
public final class ArchiveOwnerFile {
    public static final String NAME = "data-directory";

    /** The owner's subdirectory whose path and inode the file records. */
    public static final String IDENTIFIED = "buckets";

    private static final Pattern TEXT =
            Pattern.compile("(.+)[/\\\\]" + IDENTIFIED + ", inode .*\n");

    private ArchiveOwnerFile() {}

    /**
     * Returns the data directory that owns a cold storage directory; empty for other directories.
     */
    public static Optional<Path> ownerOf(Path directory) throws IOException {
        Path file = directory.resolve(NAME);
        if (!Files.isRegularFile(file)) {
            return Optional.empty();
        }
        return parseOwner(new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
    }

    /** Returns the data directory that the contents of an owner file name. */
    public static Optional<Path> parseOwner(String contents) {
        Matcher text = TEXT.matcher(contents);
        return text.matches() ? Optional.of(Path.of(text.group(1))) : Optional.empty();
    }
}
