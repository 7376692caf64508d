package io.sierra.crash;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

final class DirectoryTreeUtils {
    private DirectoryTreeUtils() {}

    /** Deletes a directory with its content, if it exists. */
    static void delete(Path directory) throws IOException {
        if (!Files.exists(directory)) {
            return;
        }
        for (Path path : list(directory).reversed()) {
            Files.deleteIfExists(path);
        }
    }

    /** Lists a directory recursively, including itself, with parents before children. */
    static List<Path> list(Path directory) throws IOException {
        try (Stream<Path> paths = Files.walk(directory)) {
            return paths.sorted(Comparator.naturalOrder()).toList();
        }
    }

    /** Lists the files below a directory that a running server may change meanwhile. */
    static List<Path> filesIn(Path directory) {
        File[] children = directory.toFile().listFiles();
        if (children == null) {
            return List.of();
        }
        return Stream.of(children)
                .map(File::toPath)
                .flatMap(child ->
                        Files.isRegularFile(child) ? Stream.of(child) : filesIn(child).stream())
                .toList();
    }
}
