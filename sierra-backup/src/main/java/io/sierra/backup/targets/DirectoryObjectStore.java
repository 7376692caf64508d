package io.sierra.backup.targets;

import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.FileAccess;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.io.FileOwnership;
import io.sierra.storage.io.InodeExhaustionDetector;
import io.sierra.storage.io.OsGeneratedFileFilter;
import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.channels.Channels;
import java.nio.channels.SeekableByteChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/**
 * Stores objects as files. A crash can leave files with the suffix {@link
 * AtomicFile#TEMPORARY_SUFFIX}, which listings include so that pruning can delete them.
 */
public final class DirectoryObjectStore implements ObjectStore {
    private final Path root;

    /** The first write creates the directory. */
    public DirectoryObjectStore(Path root) {
        this.root = root;
    }

    @Override
    public String describe(String key) {
        return root.resolve(key).toString();
    }

    @Override
    public boolean create(String key, byte[] contents) throws IOException {
        Path path = root.resolve(key);
        Path temporary = temporarySibling(path);
        boolean isCreated = true;
        try {
            write(new ByteArrayInputStream(contents), temporary);
            // Unlike a rename, a link fails if the name exists.
            InodeExhaustionDetector.runWithDiagnosis(() -> Files.createLink(path, temporary));
        } catch (FileAlreadyExistsException e) {
            isCreated = false;
        } finally {
            Files.deleteIfExists(temporary);
        }
        sync(parent(path)); // Also for another writer's object, on which the caller now relies.
        return isCreated;
    }

    @Override
    public void put(String key, Path file) throws IOException {
        Path path = root.resolve(key);
        Path temporary = temporarySibling(path);
        try (InputStream contents = Files.newInputStream(file)) {
            write(contents, temporary);
            Files.move(temporary, path, StandardCopyOption.ATOMIC_MOVE);
        } finally {
            Files.deleteIfExists(temporary);
        }
        sync(parent(path));
    }

    @Override
    public byte[] read(String key, long offset, int maxLength) throws IOException {
        try (SeekableByteChannel file = Files.newByteChannel(root.resolve(key));
                InputStream in = Channels.newInputStream(file.position(offset))) {
            byte[] bytes = new byte[Math.clamp(file.size() - offset, 0, maxLength)];
            new DataInputStream(in).readFully(bytes);
            return bytes;
        }
    }

    @Override
    public Optional<Entry> stat(String key) throws IOException {
        try {
            var file = Files.readAttributes(root.resolve(key), BasicFileAttributes.class);
            return Optional.of(new Entry(key, file.size(), file.lastModifiedTime().toInstant()));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    @Override
    public List<Entry> list(String folder, String afterKey, int limit) throws IOException {
        NavigableMap<String, Entry> entries = new TreeMap<>();
        if (!Files.notExists(root.resolve(folder))) collect(folder, afterKey, limit, entries);
        return List.copyOf(entries.values());
    }

    /** Keeps only the first keys, because a log may have millions of files. */
    private void collect(
            String folder, String afterKey, int limit, NavigableMap<String, Entry> entries)
            throws IOException {
        try (DirectoryStream<Path> children = Files.newDirectoryStream(root.resolve(folder))) {
            for (Path child : children) {
                String key = (folder.isEmpty() ? "" : folder + "/") + child.getFileName();
                if (OsGeneratedFileFilter.isOsGenerated(String.valueOf(child.getFileName()))
                        || (key.compareTo(afterKey) < 0 && !afterKey.startsWith(key))
                        || (entries.size() == limit && entries.ceilingKey(key) == null)) continue;
                if (Files.isDirectory(child)) {
                    collect(key, afterKey, limit, entries);
                } else if (key.compareTo(afterKey) > 0) {
                    stat(key).ifPresent(entry -> entries.put(key, entry));
                    if (entries.size() > limit) entries.pollLastEntry();
                }
            }
        }
    }

    @Override
    public void delete(String key) throws IOException {
        Path path = root.resolve(key);
        if (Files.deleteIfExists(path)) sync(parent(path));
    }

    @Override
    public void close() {}

    private static void write(InputStream contents, Path file) throws IOException {
        try (OutputStream out =
                InodeExhaustionDetector.runWithDiagnosis(() -> FileAccess.newOutputStream(file))) {
            contents.transferTo(out);
        }
        FileOwnership.assignOwner(file);
        sync(file);
    }

    private Path temporarySibling(Path path) throws IOException {
        FileDevice.createRoot(root);
        createDirectory(parent(path));
        return path.resolveSibling(
                path.getFileName() + "." + UUID.randomUUID() + AtomicFile.TEMPORARY_SUFFIX);
    }

    private static void createDirectory(Path directory) throws IOException {
        if (Files.isDirectory(directory)) return;
        createDirectory(parent(directory));
        FileOwnership.createPrivateDirectory(directory);
        sync(parent(directory));
    }

    private static Path parent(Path path) {
        return Objects.requireNonNull(path.toAbsolutePath().getParent());
    }

    private static void sync(Path path) throws IOException {
        try (AsynchronousFileChannel channel = AsynchronousFileChannel.open(path)) {
            channel.force(true);
        }
    }
}
