package io.sierra.storage.io;

import java.io.IOException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The directory tree of a {@link MemoryDevice}: the visible entries, the durable entries, and the
 * ordered unsynced changes between them. Not thread-safe.
 */
final class MemoryDirectoryTree {
    /** The target of a directory entry. */
    sealed interface Node {}

    record Directory() implements Node {}

    /** A symbolic link, compared by identity. */
    static final class Link implements Node {
        final String target;

        Link(String target) {
            this.target = target;
        }
    }

    /** A regular file, compared by identity. */
    static final class RegularFile implements Node {
        final MemoryFileImage image;

        RegularFile(MemoryFileImage image) {
            this.image = image;
        }
    }

    /** An unsynced rename; {@code from} is empty for a create, and {@code to} for a delete. */
    private record DirectoryChange(
            String from, String to, Node node, Set<String> unsyncedDirectories) {
        static DirectoryChange of(String from, String to, Node node) {
            Set<String> directories = new TreeSet<>();
            if (!from.isEmpty()) directories.add(DevicePath.parent(from));
            if (!to.isEmpty()) directories.add(DevicePath.parent(to));
            return new DirectoryChange(from, to, node, directories);
        }

        boolean movesDirectory() {
            return node instanceof Directory && !from.isEmpty() && !to.isEmpty();
        }

        String moved(String path) {
            return (path + "/").startsWith(from + "/") ? to + path.substring(from.length()) : path;
        }

        /** Returns this change as it applies once a directory's rename is durable. */
        DirectoryChange after(DirectoryChange move) {
            return new DirectoryChange(
                    move.moved(from),
                    move.moved(to),
                    node,
                    new TreeSet<>(unsyncedDirectories.stream().map(move::moved).toList()));
        }

        /** Applies this change, unless it deletes a directory that still has entries. */
        @SuppressWarnings("ReferenceEquality") // all directories are equal
        void applyTo(SortedMap<String, Node> names) {
            if (to.isEmpty() && hasEntries(names, from)) return;
            if (movesDirectory()) {
                for (String path : List.copyOf(names.keySet())) {
                    if (path.startsWith(from + "/")) names.put(moved(path), names.remove(path));
                }
            }
            if (!from.isEmpty() && names.get(from) == node) names.remove(from);
            if (!to.isEmpty()) names.put(to, node);
        }
    }

    private final TreeMap<String, Node> visible = new TreeMap<>();
    private final TreeMap<String, Node> durable = new TreeMap<>();
    private final List<DirectoryChange> unsynced = new ArrayList<>();

    private final MemoryDiskSpace space;

    MemoryDirectoryTree(MemoryDiskSpace space) {
        this.space = space;
    }

    MemoryDiskSpace space() {
        return space;
    }

    @Nullable Node get(String path) {
        return path.isEmpty() ? new Directory() : visible.get(path);
    }

    MemoryFileImage file(String path) throws IOException {
        return regularFile(path).image;
    }

    MemoryFileImage create(String path) throws IOException {
        if (visible.containsKey(path)) throw new FileAlreadyExistsException(path);
        requireDirectory(DevicePath.parent(path));
        requireSpace(path);
        RegularFile file = new RegularFile(new MemoryFileImage(space));
        change(DirectoryChange.of("", path, file));
        return file.image;
    }

    void createLink(String path, String target) throws IOException {
        if (visible.containsKey(path)) throw new FileAlreadyExistsException(path);
        requireDirectory(DevicePath.parent(path));
        requireSpace(path);
        change(DirectoryChange.of("", path, new Link(target)));
    }

    void createDirectories(String path) throws IOException {
        String current = "";
        for (String part : DevicePath.parts(path)) {
            String parent = current;
            current = parent.isEmpty() ? part : parent + "/" + part;
            if (visible.get(current) instanceof RegularFile) {
                throw new FileAlreadyExistsException(current);
            }
            if (!visible.containsKey(current)) {
                requireSpace(current);
                change(DirectoryChange.of("", current, new Directory()));
            }
            sync(parent);
        }
    }

    void rename(String from, String to) throws IOException {
        Node file = visible.get(from);
        if (file == null) throw new NoSuchFileException(from);
        requireDirectory(DevicePath.parent(to));
        if (visible.get(to) instanceof Directory) throw new FileAlreadyExistsException(to);
        if (visible.get(to) instanceof RegularFile replaced && replaced != file) {
            replaced.image.delete();
        }
        change(DirectoryChange.of(from, to, file));
    }

    void delete(String path) throws IOException {
        Node node = visible.get(path);
        if (node == null) return;
        if (hasEntries(visible, path)) throw new DirectoryNotEmptyException(path);
        if (node instanceof RegularFile file) file.image.delete();
        change(DirectoryChange.of(path, "", node));
    }

    List<String> list(String directory) {
        return entriesOf(visible, directory).map(DevicePath::name).toList();
    }

    void sync(String directory) throws IOException {
        requireDirectory(directory);
        unsynced.forEach(change -> change.unsyncedDirectories().remove(directory));
        List<DirectoryChange> left = new ArrayList<>();
        for (DirectoryChange change : unsynced) {
            if (!change.unsyncedDirectories().isEmpty()) {
                left.add(change);
                continue;
            }
            change.applyTo(durable);
            if (change.movesDirectory()) left.replaceAll(earlier -> earlier.after(change));
        }
        unsynced.clear();
        unsynced.addAll(left);
    }

    /** Returns the directory tree and files that survive a power loss. */
    MemoryDirectoryTree crash(CrashPolicy policy) {
        MemoryDirectoryTree names =
                new MemoryDirectoryTree(MemoryDiskSpace.unlimited(space.copiesOnWrite()));
        names.durable.putAll(durable);
        unsynced.stream()
                .filter(_ -> policy.survives())
                .forEach(change -> change.applyTo(names.durable));
        names.convert(image -> image.crash(policy, names.space));
        return names;
    }

    /** Returns a fully synced copy of the directory tree and its files. */
    MemoryDirectoryTree copy() {
        MemoryDirectoryTree names =
                new MemoryDirectoryTree(MemoryDiskSpace.unlimited(space.copiesOnWrite()));
        names.durable.putAll(visible);
        names.convert(image -> image.copy(names.space));
        return names;
    }

    private void convert(UnaryOperator<MemoryFileImage> conversion) {
        durable.replaceAll((_, node) ->
                switch (node) {
                    case Directory directory -> directory;
                    case Link link -> link;
                    case RegularFile file -> new RegularFile(conversion.apply(file.image));
                });
        visible.putAll(durable);
    }

    /** Throws if the disk is full, because a new entry may need another directory block. */
    private void requireSpace(String path) throws IOException {
        if (space.usableBytes() == 0) throw new IOException(path + ": No space left on device");
    }

    private static boolean hasEntries(SortedMap<String, Node> names, String directory) {
        return entriesOf(names, directory).findAny().isPresent();
    }

    /** Returns the sorted paths of a directory's entries. */
    private static Stream<String> entriesOf(SortedMap<String, Node> names, String directory) {
        String prefix = directory.isEmpty() ? "" : directory + "/";
        return names.subMap(prefix, prefix + Character.MAX_VALUE).keySet().stream()
                .filter(path -> path.indexOf('/', prefix.length()) < 0);
    }

    private void change(DirectoryChange change) {
        change.applyTo(visible);
        unsynced.add(change);
    }

    private RegularFile regularFile(String path) throws IOException {
        Node node = visible.get(path);
        if (node instanceof RegularFile file) return file;
        if (node == null) throw new NoSuchFileException(path);
        throw new IOException(path + " is a directory");
    }

    private void requireDirectory(String path) throws IOException {
        if (!(get(path) instanceof Directory)) throw new NoSuchFileException(path);
    }
}
