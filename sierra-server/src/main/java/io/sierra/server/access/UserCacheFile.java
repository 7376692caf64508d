package io.sierra.server.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.storage.io.internal.ChecksummedFile;
import io.sierra.storage.io.internal.CorruptFileException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;

/**
 * The cached copy of the user accounts. An ACL file without the default user leaves the server open
 * to everyone, so a truncated copy must never be used.
 */
final class UserCacheFile {
    /** The first line, which shows that a missing checksum is not due to an earlier release. */
    private static final String TITLE = "Checksummed copy of the user accounts, read at startup.";

    private UserCacheFile() {}

    /** Returns the file's text in the {@link AclFileFormat}; throws if the file is corrupt. */
    static String read(Path file) throws IOException {
        byte[] contents = Files.readAllBytes(file);
        String text = new String(ChecksummedFile.verified(contents), UTF_8);
        boolean isOfEarlierRelease =
                !text.contains(TITLE) && text.contains("\nuser " + User.DEFAULT + " ");
        if (!ChecksummedFile.hasChecksum(contents) && !isOfEarlierRelease) {
            throw new CorruptFileException("the file is incomplete");
        }
        return text;
    }

    /** Replaces the file, unless it already holds these users. */
    static void write(Path file, Collection<User> users) throws IOException {
        String text =
                AclFileFormat.format(
                        users,
                        TITLE,
                        "Do not edit: the server overwrites this file. Use ACL SETUSER instead.");
        byte[] contents = ChecksummedFile.withChecksum(text.getBytes(UTF_8));
        if (!Files.exists(file) || !Arrays.equals(Files.readAllBytes(file), contents)) {
            PrivateFileWriter.write(file, new String(contents, UTF_8));
        }
    }
}
