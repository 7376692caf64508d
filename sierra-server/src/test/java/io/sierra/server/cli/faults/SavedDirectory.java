package io.sierra.server.cli.faults;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;
import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * A copy of a directory tree, which can be put back in place. Cold storage recognizes its owner by
 * the inode of {@code buckets}, so those directories are moved aside instead of being deleted.
 */
final class SavedDirectory {
    private final Path live;
    private final Path copy;
    private final Path aside;

    SavedDirectory(Path live, Path scratch) throws IOException {
        this.live = live;
        this.copy = scratch.resolve("snapshot");
        this.aside = Files.createDirectories(scratch.resolve("aside"));
        for (Path file : walk(live)) {
            Files.copy(file, copy.resolve(live.relativize(file)), NOFOLLOW_LINKS, COPY_ATTRIBUTES);
        }
    }

    void restore() throws IOException {
        remove(live);
        for (Path file : walk(copy)) {
            Path target = live.resolve(copy.relativize(file));
            if (Files.exists(asideOf(target))) {
                Files.move(asideOf(target), target);
            } else {
                Files.copy(file, target, NOFOLLOW_LINKS, COPY_ATTRIBUTES);
            }
        }
    }

    /** Deletes a file or a tree in the live directory. */
    void remove(Path root) throws IOException {
        for (Path file : walk(root).reversed()) {
            if (file.endsWith("buckets") && !Files.exists(asideOf(file))) {
                Files.move(file, asideOf(file));
            } else {
                Files.delete(file);
            }
        }
    }

    private Path asideOf(Path file) {
        return aside.resolve("live-" + live.relativize(file).toString().replace('/', '-'));
    }

    private static List<Path> walk(Path root) throws IOException {
        try (Stream<Path> paths = Files.walk(root)) {
            return paths.sorted(Comparator.naturalOrder()).toList();
        }
    }
}
