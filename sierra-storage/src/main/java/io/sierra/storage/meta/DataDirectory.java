package io.sierra.storage.meta;

import io.sierra.storage.io.FileDevice;
import io.sierra.storage.io.MissingMountDetector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Opens the directory of a store for every caller that may create the store. */
public final class DataDirectory {
    private DataDirectory() {}

    /**
     * Opens a directory, creating it if necessary.
     *
     * @throws IOException also if the directory has no store, and its volume is not mounted
     */
    public static FileDevice open(Path directory) throws IOException {
        if (!Files.exists(directory.resolve(StoreMetadata.PATH))) {
            MissingMountDetector.SYSTEM.requireMounted(directory);
        }
        return FileDevice.open(directory);
    }
}
