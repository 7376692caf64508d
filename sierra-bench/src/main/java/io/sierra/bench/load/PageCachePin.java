package io.sierra.bench.load;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;

/** Keeps files memory-mapped until closed, so that they stay in the page cache. */
record PageCachePin(Arena arena) implements AutoCloseable {
    /** Maps all current files under the directories, except those that index merges delete. */
    static PageCachePin of(List<Path> directories) throws IOException {
        PageCachePin held = new PageCachePin(Arena.ofConfined());
        for (Path directory : directories) {
            Files.walkFileTree(directory, held.new Visitor());
        }
        return held;
    }

    private final class Visitor extends SimpleFileVisitor<Path> {
        @Override
        public FileVisitResult visitFile(Path path, BasicFileAttributes attributes)
                throws IOException {
            try (FileChannel file = FileChannel.open(path)) {
                file.map(MapMode.READ_ONLY, 0, file.size(), arena).load();
            } catch (NoSuchFileException | InternalError _) {
                // The file is being deleted, so no reader needs it.
            }
            return FileVisitResult.CONTINUE;
        }

        @Override
        public FileVisitResult visitFileFailed(Path path, IOException failure) throws IOException {
            if (failure instanceof NoSuchFileException) {
                return FileVisitResult.CONTINUE;
            }
            throw failure;
        }
    }

    @Override
    public void close() {
        arena.close();
    }
}
