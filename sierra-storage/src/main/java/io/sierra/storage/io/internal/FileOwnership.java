package io.sierra.storage.io.internal;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * Keeps the files that root creates usable for the server's user. Such a file gets the owner and
 * group of the data directory or, if that is unknown or belongs to root, of its parent directory.
 */
public final class FileOwnership {
    private static final String USER = "unix:uid";
    private static final String GROUP = "unix:gid";
    private static final Integer ROOT = 0;

    private static final ThreadLocal<@Nullable Path> DATA_DIRECTORY =
            new InheritableThreadLocal<>();

    private FileOwnership() {}

    /** Sets the data directory for the current thread, and for the threads that it creates. */
    public static void useDataDirectory(Path directory) {
        DATA_DIRECTORY.set(directory);
    }

    /** Sets the owner of a new file, directory or link, if root has created it. */
    public static void assign(Path created) {
        if (!created.getFileSystem().supportedFileAttributeViews().contains("unix")) {
            return;
        }
        try {
            if (ROOT.equals(Files.getAttribute(created, USER, NOFOLLOW_LINKS))
                    && !copyOwner(DATA_DIRECTORY.get(), created)) {
                copyOwner(created.toAbsolutePath().getParent(), created);
            }
        } catch (IOException e) {
            // Mounts of SMB shares and S3 buckets have one fixed owner, and reject the change.
            LoggerFactory.getLogger(FileOwnership.class)
                    .debug("cannot change the owner of {}", created, e);
        }
    }

    /** Creates a directory and its parents, and sets the owner of each directory that is new. */
    public static void createDirectories(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return;
        }
        Path parent = directory.getParent();
        if (parent != null && Files.notExists(parent)) {
            createDirectories(parent);
        }
        if (!Files.isDirectory(directory)) { // "new/.." exists as soon as its parent does
            assign(Files.createDirectories(directory));
        }
    }

    /** Returns false, and changes nothing, if the directory is missing or belongs to root. */
    private static boolean copyOwner(@Nullable Path directory, Path file) throws IOException {
        if (directory == null || !Files.isDirectory(directory)) {
            return false;
        }
        Object user = Files.getAttribute(directory, USER);
        if (ROOT.equals(user)) {
            return false;
        }
        Files.setAttribute(file, USER, user, NOFOLLOW_LINKS);
        Files.setAttribute(file, GROUP, Files.getAttribute(directory, GROUP), NOFOLLOW_LINKS);
        return true;
    }
}
