package io.sierra.storage.io;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * A temporary directory for the indexes that command-line tools build. It is created at the first
 * use, and deleted on close.
 */
public final class ScratchDirectory implements AutoCloseable {
    private @Nullable Path directory;
    private @Nullable Device device;

    /** Returns the directory as a device, creating it on the first call. */
    public synchronized Device device() throws IOException {
        Device created = device;
        if (created == null) {
            directory =
                    InodeExhaustionDetector.runWithDiagnosis(
                            () -> Files.createTempDirectory("sierradb-index"));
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
            DirectoryRemover.deleteTree(directory);
        }
    }
}
