package io.sierra.storage.io;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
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

    /** The data directories for which a failure was reported. */
    private static final Set<Path> REPORTED = ConcurrentHashMap.newKeySet();

    private FileOwnership() {}

    /** Sets the data directory for the current thread, and for the threads that it creates. */
    public static void setDataDirectory(Path directory) {
        DATA_DIRECTORY.set(directory);
    }

    /** Sets the owner of a new file, directory or link, if root has created it. */
    public static void assignOwner(Path created) {
        if (!FileAccess.isUnix(created)) {
            return;
        }
        try {
            if (ROOT.equals(Files.getAttribute(created, USER, NOFOLLOW_LINKS))
                    && !copyOwner(DATA_DIRECTORY.get(), created)) {
                copyOwner(created.toAbsolutePath().getParent(), created);
            }
        } catch (IOException e) {
            reportFailure(created, e);
        }
    }

    /**
     * Warns once, and only about the data directory: backup targets on SMB shares and S3 mounts
     * have one fixed owner, and reject every change.
     */
    private static void reportFailure(Path file, IOException cause) {
        Logger log = LoggerFactory.getLogger(FileOwnership.class);
        Path data = DATA_DIRECTORY.get();
        if (data != null
                && file.toAbsolutePath().normalize().startsWith(data.toAbsolutePath().normalize())
                && REPORTED.add(data)) {
            log.warn(
                    "cannot change the owner of new files ({}), so the server's user may be unable"
                            + " to open them. Before you start the server, run: chown -R USER: {}",
                    cause.getMessage(),
                    data);
        } else {
            log.debug("cannot change the owner of {}", file, cause);
        }
    }

    /** Creates a directory that others cannot access, and sets its owner, unless it exists. */
    public static void createPrivateDirectory(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            assignOwner(
                    InodeExhaustionDetector.runWithDiagnosis(
                            () -> FileAccess.createDirectory(directory)));
        }
    }

    /**
     * Creates a directory and its parents, and sets the owner of each directory that is new. They
     * get the usual mode, so use this method for the directories above those that hold data.
     */
    public static void createDirectories(Path directory) throws IOException {
        if (Files.isDirectory(directory)) {
            return;
        }
        Path parent = directory.getParent();
        if (parent != null && Files.notExists(parent)) {
            createDirectories(parent);
        }
        if (!Files.isDirectory(directory)) { // "new/.." exists as soon as its parent does
            assignOwner(
                    InodeExhaustionDetector.runWithDiagnosis(
                            () -> Files.createDirectories(directory)));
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
