package io.sierra.storage.archive;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.StorageUnavailableException;
import java.io.IOException;

/** The directory that {@code archive.directory} names. */
public final class ColdStorageRoot {
    /** The file that distinguishes cold storage from an empty mount point. */
    public static final String MARKER = "sierradb-archive";

    private ColdStorageRoot() {}

    /** Opens the directory; throws unless the directory is mounted. */
    public static Device open(Device store, String directory) throws IOException {
        Device archive = store.openExternalDirectory(directory);
        if (!archive.exists(MARKER)) {
            throw new StorageUnavailableException(
                    "%s does not exist: mount the cold storage directory, or create this file to initialize a new one"
                            .formatted(archive.describe(MARKER)));
        }
        return archive;
    }
}
