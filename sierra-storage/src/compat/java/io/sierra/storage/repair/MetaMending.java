package io.sierra.storage.repair;

import io.sierra.storage.backup.BackupTarget;
import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.Device;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * @deprecated Use {@link MetaPatcher}.
 */
@Deprecated
public final class MetaMending {
    private MetaMending() {}

    public static StoreFiles open(Path directory, Optional<BackupTarget> backups)
            throws IOException {
        return MetaPatcher.open(directory, backups);
    }

    public static StoreFiles open(Device device, BackupTarget backups) throws IOException {
        return MetaPatcher.open(device, backups);
    }
}
