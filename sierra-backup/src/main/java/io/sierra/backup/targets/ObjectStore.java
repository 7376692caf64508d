package io.sierra.backup.targets;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The objects of a backup target, in a directory or in a bucket. Keys are relative to the target
 * and separated by {@code /}. An object appears atomically, and is durable when the write returns.
 * A write that throws may have taken effect. Implementations are thread-safe.
 */
public interface ObjectStore extends Closeable {

    /** An object's key, its size in bytes, and the time of its creation by the target's clock. */
    record Entry(String key, long size, Instant modified) {}

    /** Returns the path or URL of a key, for messages. The empty key names the target. */
    String describe(String key);

    /**
     * Creates an object unless the key exists.
     *
     * @return false if the key exists, possibly from an earlier attempt of this call whose reply
     *     was lost
     */
    boolean create(String key, byte[] contents) throws IOException;

    /** Creates or replaces an object with the contents of a local file of any size. */
    void put(String key, Path file) throws IOException;

    /**
     * Reads a range, which is shorter than {@code maxLength} only at the end of the object.
     *
     * @throws NoSuchFileException if the object does not exist
     */
    byte[] read(String key, long offset, int maxLength) throws IOException;

    /** Reads a whole object that fits into memory. */
    default byte[] read(String key) throws IOException {
        return read(key, 0, Integer.MAX_VALUE);
    }

    Optional<Entry> stat(String key) throws IOException;

    /**
     * Lists objects at any depth in key order, except for those that a desktop or a file system
     * adds.
     *
     * @param folder the common part of the keys without a trailing slash, or empty for all objects
     * @param afterKey the exclusive lower bound, or empty
     * @param limit the maximum number of entries
     */
    List<Entry> list(String folder, String afterKey, int limit) throws IOException;

    /** Deletes an object if it exists. */
    void delete(String key) throws IOException;
}
