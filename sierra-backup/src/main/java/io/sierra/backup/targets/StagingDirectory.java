package io.sierra.backup.targets;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DirectoryRemover;
import io.sierra.storage.io.FileDevice;
import io.sierra.storage.io.FileOwnership;
import io.sierra.storage.io.InodeExhaustionDetector;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;

/**
 * A private temporary directory for backup files. It is locked while in use, which distinguishes it
 * from the directories that killed processes have left behind.
 */
record StagingDirectory(Path path, Device device) implements Closeable {
    private static final String PREFIX = "sierradb-staging-";

    /** Exists once the owner has the lock. */
    private static final String MARKER = "locked";

    static StagingDirectory createIn(Path parent) throws IOException {
        FileOwnership.createDirectories(parent);
        Path path =
                InodeExhaustionDetector.runWithDiagnosis(
                        () -> Files.createTempDirectory(parent, PREFIX));
        try (DirectoryStream<Path> siblings = Files.newDirectoryStream(parent, PREFIX + "*")) {
            for (Path sibling : siblings) {
                removeIfAbandoned(sibling, path);
            }
        }
        StagingDirectory staging = lock(path);
        InodeExhaustionDetector.runWithDiagnosis(() -> Files.createFile(path.resolve(MARKER)));
        return staging;
    }

    private static StagingDirectory lock(Path path) throws IOException {
        Device device = FileDevice.open(path);
        device.lock();
        return new StagingDirectory(path, device);
    }

    private static void removeIfAbandoned(Path other, Path own) {
        try {
            if (Files.getOwner(other, LinkOption.NOFOLLOW_LINKS).equals(Files.getOwner(own))
                    && Files.exists(other.resolve(MARKER))) {
                lock(other).close();
            }
        } catch (IOException _) {
            // The directory is in use.
        }
    }

    @Override
    public void close() throws IOException {
        try (device) {
            for (String name : device.list("")) {
                device.delete(name);
            }
        }
        DirectoryRemover.deleteIfExists(path);
    }
}
