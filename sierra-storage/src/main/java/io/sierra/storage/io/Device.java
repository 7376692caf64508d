package io.sierra.storage.io;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The directory that a store lives in, and the only way to it.
 *
 * <p>Paths are relative to that directory, with {@code /} between their parts and no {@code ..}. A
 * created, renamed or deleted name survives a power loss only after {@link #syncDirectory} of the
 * directory that holds it, and the bytes of a file only after {@link DeviceFile#sync}. All methods
 * may be called from any thread.
 */
public interface Device extends AutoCloseable {
    /** Largest {@link DeviceFile#blockBytes}: its multiples are right for every file. */
    int MAX_BLOCK_BYTES = 64 << 10;

    /**
     * Takes the store for this process until {@link #close}. No other method checks the lock: a
     * writer takes it first.
     *
     * @throws IOException if it is taken already, by another process or by this one; the message
     *     names the process
     */
    void lock() throws IOException;

    /**
     * Checks the lock, if this process has taken it. Where the system lets go of it unnoticed,
     * another process may have the store by now.
     *
     * @throws IOException if so; the message says it
     */
    default void requireLock() throws IOException {}

    /** Number of the process that has the store, for people; empty if none has, or unknown. */
    default Optional<String> lockHolder() throws IOException {
        return Optional.empty();
    }

    /** Creates an empty file; fails if the name exists or its directory does not. */
    DeviceFile create(String path) throws IOException;

    /**
     * Creates an empty file that is written past the system's cache if that is possible, in whole
     * {@linkplain DeviceFile#blockBytes blocks}.
     */
    default DeviceFile createUncached(String path) throws IOException {
        return create(path);
    }

    /** Opens an existing file for reading and writing. */
    DeviceFile open(String path) throws IOException;

    /**
     * Opens an existing file for reading.
     *
     * @throws UnreachableException if it is a link whose target is away
     */
    DeviceFile openForReading(String path) throws IOException;

    /**
     * Opens an existing file for reading past the system's cache if that is possible: this reads
     * the disk itself and evicts no cached pages. Reads are of whole {@linkplain
     * DeviceFile#blockBytes blocks}.
     */
    default DeviceFile openUncachedForReading(String path) throws IOException {
        return openForReading(path);
    }

    /**
     * Whether a file, a directory or a link has this name.
     *
     * @throws IOException if the disk gives no answer: the name may exist
     */
    boolean exists(String path) throws IOException;

    /** Names in a directory, sorted; empty if there is no such directory. */
    List<String> list(String directory) throws IOException;

    /** Creates a directory with its parents and makes all their names durable. */
    void createDirectories(String directory) throws IOException;

    /** Gives a file another name, atomically, in place of any file that has it. */
    void rename(String from, String to) throws IOException;

    /** Deletes a file or an empty directory; no error if there is none. */
    void delete(String path) throws IOException;

    /** Deletes a file like {@link #delete}, but its room may be free only a moment later. */
    default void discard(String path) throws IOException {
        delete(path);
    }

    /** Target of a symbolic link, which is not looked at; empty if this name is no link. */
    default Optional<String> linkTarget(String path) throws IOException {
        return Optional.empty();
    }

    /**
     * Creates a symbolic link; fails if the name exists. {@link #rename} and {@link #delete} act on
     * the link itself.
     *
     * @param target a file of a device {@link #outside}, as that one {@linkplain #describe
     *     describes} it
     */
    default void createLink(String path, String target) throws IOException {
        throw new IOException(describe(path) + ": this device does not support links");
    }

    /**
     * A directory outside of the store, which is not created. It has no lock, and needs no {@link
     * #close}.
     *
     * @throws UnreachableException if it is not there
     */
    default Device outside(String directory) throws IOException {
        throw new UnreachableException(directory + " cannot be reached from " + describe(""));
    }

    /**
     * Text that tells a directory from a copy of its files, also from one with the same path on
     * another machine. A copy of the whole disk under the same path has the same.
     *
     * @param directory whose names never change
     */
    default String identityOf(String directory) throws IOException {
        return describe(directory);
    }

    /** Makes the names in a directory durable. The store's own directory is {@code ""}. */
    void syncDirectory(String directory) throws IOException;

    /** Bytes that may still be written before the disk is full. */
    long usableBytes() throws IOException;

    /** Bytes that the disk has, used or not; 0 if that is not known. */
    default long totalBytes() throws IOException {
        return 0;
    }

    /**
     * Whether a file's room is overwritten in place. A file system that copies on write takes new
     * room each time, so zeros that were written ahead reserve nothing.
     */
    default boolean overwritesInPlace() {
        return true;
    }

    /** Name of the file for people: messages carry it. */
    String describe(String path);

    /** Releases the lock. Open files stay open. */
    @Override
    void close() throws IOException;
}
