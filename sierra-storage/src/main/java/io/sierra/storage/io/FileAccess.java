package io.sierra.storage.io;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/**
 * Keeps other accounts out of stores, backups and exports: the files and directories that SierraDB
 * writes grant nothing to <i>others</i>, and the umask decides about the group.
 *
 * <p>A directory that the user has provided keeps its mode, because it may be shared, or be the
 * root of a volume. File systems without POSIX modes are left to their own access control.
 */
public final class FileAccess {
    private static final String MODE = "unix:mode";
    private static final int OTHERS = 0b111;

    /**
     * What releases up to 0.10.0, which left the mode to the umask, wrote to a data directory.
     * {@code last-backup*} is absent, because another account may write these times for the server.
     */
    private static final Pattern IN_STORE =
            Pattern.compile(
                    "LOCK|buckets|clone|repair-.*Z|users\\.acl|(meta|cut-.*|cluster(-.*)?)\\.json"
                            + "|(clock|skipped-deletions)\\.txt|(history|clone|loss)-id"
                            + "|replaced-events-\\d+|removed-entries");

    private static final Pattern IN_BUCKET = Pattern.compile("segments|runs|catalogue|deadlines");
    private static final Pattern IN_BACKUP_TARGET =
            Pattern.compile("LOCK|store-id|manifests|segments|log|cold-segments");

    private static final Set<Path> REPORTED = ConcurrentHashMap.newKeySet();

    private FileAccess() {}

    /** Opens a file; if the options create the file, others have no access to it. */
    static FileChannel open(Path file, OpenOption... options) throws IOException {
        return FileChannel.open(file, Set.of(options), modeOfNew(file, "rw-rw----"));
    }

    /** Creates or truncates a regular file, to which others then have no access. */
    public static OutputStream newOutputStream(Path file) throws IOException {
        if (Files.exists(file)) {
            restrictAccess(file.toRealPath());
        }
        return Channels.newOutputStream(open(file, CREATE, TRUNCATE_EXISTING, WRITE));
    }

    /** Creates a directory without access for others, unless it exists. Its parent must exist. */
    static Path createDirectory(Path directory) throws IOException {
        return Files.createDirectories(directory, modeOfNew(directory, "rwxrwx---"));
    }

    private static FileAttribute<?>[] modeOfNew(Path path, String mode) {
        return isUnix(path)
                ? new FileAttribute<?>[] {
                    PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(mode))
                }
                : new FileAttribute<?>[0];
    }

    /**
     * Removes the access of other accounts to an existing store or backup target. Changes only the
     * entries at the top, which guard all files below them, so the time does not grow with the
     * data.
     */
    public static void restrictAccessToContents(Path directory) {
        if (Files.exists(directory.resolve("store-id"))) {
            restrictEntries(directory, IN_BACKUP_TARGET);
            return;
        }
        restrictEntries(directory, IN_STORE);
        // A bucket may be a link to another disk, where nothing above the bucket guards it.
        for (Path bucket : entriesOf(directory.resolve("buckets"))) {
            restrictEntries(bucket, IN_BUCKET);
        }
    }

    private static void restrictEntries(Path directory, Pattern names) {
        for (Path entry : entriesOf(directory)) {
            if (names.matcher(String.valueOf(entry.getFileName())).matches()) {
                restrictAccess(entry);
            }
        }
    }

    private static List<Path> entriesOf(Path directory) {
        List<Path> entries = new ArrayList<>();
        try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
            stream.forEach(entries::add);
        } catch (IOException | DirectoryIteratorException _) {
            // Opening the store or target reports a missing or unreadable directory.
        }
        return entries;
    }

    /**
     * Removes the access of other accounts to a file or directory, and keeps all other bits, such
     * as setgid. Does not follow a link. Only warns if the mode cannot be changed, because some
     * mounts have fixed modes.
     */
    public static void restrictAccess(Path path) {
        try {
            if (isUnix(path) && !Files.isSymbolicLink(path)) {
                int mode = (int) Files.getAttribute(path, MODE);
                if ((mode & OTHERS) != 0) {
                    // NOFOLLOW_LINKS would open and close the file, which releases its lock.
                    Files.setAttribute(path, MODE, mode & ~OTHERS);
                }
            }
        } catch (NoSuchFileException _) {
            // Nothing is left to protect.
        } catch (IOException e) {
            reportFailure(path, e);
        }
    }

    /** Warns once for each directory. */
    private static void reportFailure(Path path, IOException cause) {
        if (REPORTED.add(path.resolveSibling(""))) {
            LoggerFactory.getLogger(FileAccess.class)
                    .warn(
                            "other accounts may be able to read {}, whose mode cannot be changed"
                                    + " ({}): run chmod o-rwx as its owner, or change the options"
                                    + " of the mount",
                            path,
                            cause.getMessage());
        }
    }

    /** Returns true if the file system has modes, owners and inode numbers. */
    static boolean isUnix(Path path) {
        return path.getFileSystem().supportedFileAttributeViews().contains("unix");
    }
}
