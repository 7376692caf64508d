package io.sierra.server.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Lists the source files of the modules' jars. */
public final class ModuleSources {
    private ModuleSources() {}

    public static List<Path> of(String... modules) throws IOException {
        List<Path> files = new ArrayList<>();
        for (String module : modules) {
            files.addAll(filesIn(Path.of("..", module, "src/main/java")));
        }
        return files;
    }

    public static List<Path> ofAll() throws IOException {
        try (Stream<Path> entries = Files.list(Path.of(".."))) {
            return of(
                    entries.filter(entry -> Files.isDirectory(entry.resolve("src/main/java")))
                            .map(module -> module.getFileName().toString())
                            .toArray(String[]::new));
        }
    }

    private static List<Path> filesIn(Path root) throws IOException {
        try (Stream<Path> paths = Files.walk(root)) {
            return paths.filter(Files::isRegularFile).toList();
        }
    }
}
