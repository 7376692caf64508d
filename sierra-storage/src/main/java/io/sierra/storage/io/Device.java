package io.sierra.storage.io;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The file system abstraction through which all access to a store's directory goes. Thread-safe.
 *
 * <p>Paths are relative to that directory, separated by {@code /}, and contain no {@code ..}. A
 * create, rename or delete survives a power loss only after {@link #syncDirectory} of the parent
 * directory, and file contents only after {@link DeviceFile#sync}.
 */
public interface Device extends AutoCloseable {
    /**
     * Upper bound of {@link DeviceFile#alignmentBytes}; its multiples are aligned for every file.
     */
    int MAX_BLOCK_BYTES = 64 << 10;

    /**
     * Locks the store for this process until {@link #close}. Other methods do not check the lock,
     * so a writer must call this first.
     *
     * @throws IOException naming the holder, if this or another process already holds the lock
     */
    void lock() throws IOException;

    /**
     * Checks that this process, if it took the lock, has not silently lost it.
     *
     * @throws IOException if another process has taken the lock
     */
    default void requireLockHeld() throws IOException {}

    /** Returns the PID of the lock holder, for messages; empty if unlocked or unknown. */
    default Optional<String> lockHolder() throws IOException {
        return Optional.empty();
    }

    /** Creates an empty file; fails if the name exists or its directory does not. */
    DeviceFile create(String path) throws IOException;

    /** Creates an empty file for direct I/O if supported; see {@link DeviceFile#alignmentBytes}. */
    default DeviceFile createUncached(String path) throws IOException {
        return create(path);
    }

    DeviceFile open(String path) throws IOException;

    /**
     * Opens an existing file for reading.
     *
     * @throws StorageUnavailableException if the path is a link whose target is unavailable
     */
    DeviceFile openForReading(String path) throws IOException;

    /**
     * Opens a file for direct I/O if supported, so that reads hit the disk and evict nothing from
     * the page cache. Reads must be aligned to {@link DeviceFile#alignmentBytes}.
     */
    default DeviceFile openUncachedForReading(String path) throws IOException {
        return openForReading(path);
    }

    /**
     * Returns true if a file, directory or link exists at the path.
     *
     * @throws IOException if the disk fails, in which case the path may exist
     */
    boolean exists(String path) throws IOException;

    /**
     * Returns the sorted names in a directory; empty if the directory does not exist. Omits what a
     * desktop or a file system adds, such as {@code .DS_Store} and {@code lost+found}.
     */
    List<String> list(String directory) throws IOException;

    /** Creates a directory and its parents, and syncs their directory entries. */
    void createDirectories(String directory) throws IOException;

    /**
     * Removes the access of other accounts to a directory; see {@link FileAccess#restrictAccess}.
     */
    default void restrictAccess(String directory) {}

    /** Atomically renames a file or directory, replacing any existing file at the target. */
    void rename(String from, String to) throws IOException;

    /** Deletes a file, or a directory whose {@link #list} is empty, if it exists. */
    void delete(String path) throws IOException;

    /** Deletes a file like {@link #delete}, but may free its disk space in the background. */
    default void deleteInBackground(String path) throws IOException {
        delete(path);
    }

    /** Returns a symbolic link's target without accessing it; empty if the path is not a link. */
    default Optional<String> linkTarget(String path) throws IOException {
        return Optional.empty();
    }

    /**
     * Creates a symbolic link; fails if the name exists. {@link #rename} and {@link #delete} act on
     * the link itself.
     *
     * @param target a file on an {@link #openExternalDirectory} device, as returned by its {@link
     *     #describe}
     */
    default void createLink(String path, String target) throws IOException {
        throw new IOException(describe(path) + ": this device does not support links");
    }

    /**
     * Opens an existing directory outside the store. It has no lock, and need not be closed.
     *
     * @throws StorageUnavailableException if the directory is unavailable
     */
    default Device openExternalDirectory(String directory) throws IOException {
        throw new StorageUnavailableException(
                directory + " cannot be reached from " + describe(""));
    }

    /**
     * Returns a string that distinguishes a directory from a copy of its files, even at the same
     * path on another machine. An image of the whole disk at the same path is not distinguished.
     *
     * @param directory a directory whose entries never change
     */
    default String directoryIdentityOf(String directory) throws IOException {
        return describe(directory);
    }

    /**
     * Returns true if an earlier result of {@link #directoryIdentityOf} still identifies a
     * directory.
     */
    default boolean hasIdentity(String directory, String identity) throws IOException {
        return directoryIdentityOf(directory).equals(identity);
    }

    /**
     * Returns a number that changes when a file is replaced or modified, but not at a restart. Does
     * not follow a link.
     */
    default long modificationStampOf(String path) throws IOException {
        throw new IOException(describe(path) + ": this device does not support file versions");
    }

    /** Returns the length of a file as stored, which means packed or compressed. Follows a link. */
    default long storedLengthOf(String path) throws IOException {
        try (DeviceFile file = openForReading(path)) {
            return file.physicalFile().size();
        }
    }

    /** Makes a directory's entries durable. The store's root directory is {@code ""}. */
    void syncDirectory(String directory) throws IOException;

    /** Returns the free disk space that is available for writing. */
    long usableBytes() throws IOException;

    /** Returns the total size of the disk, or 0 if it is unknown. */
    default long totalBytes() throws IOException {
        return 0;
    }

    /** Returns false on a copy-on-write file system, where preallocation reserves no space. */
    default boolean overwritesInPlace() {
        return true;
    }

    /** Returns the full name of a path, for use in messages. */
    String describe(String path);

    /** Releases the lock. Open files stay open. */
    @Override
    void close() throws IOException;
}
