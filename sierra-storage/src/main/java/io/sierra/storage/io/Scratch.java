package io.sierra.storage.io;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A lazily created temporary directory for the indexes that offline tools build. */
public final class Scratch implements AutoCloseable {
    private @Nullable Path directory;
    private @Nullable Device device;

    /** Returns the directory as a device, creating it on the first call. */
    public synchronized Device device() throws IOException {
        Device created = device;
        if (created == null) {
            directory = InodeShortage.explaining(() -> Files.createTempDirectory("sierradb-index"));
            created = FileDevice.open(directory);
            device = created;
        }
        return created;
    }

    @Override
    public synchronized void close() throws IOException {
        if (device != null) {
            device.close();
        }
        if (directory != null) {
            delete(directory);
        }
    }

    private static void delete(Path directory) throws IOException {
        List<Path> paths;
        try (Stream<Path> walk = Files.walk(directory)) {
            paths = walk.sorted(Comparator.reverseOrder()).toList();
        }
        for (Path path : paths) {
            Files.delete(path);
        }
    }
}
