package io.sierra.backup.restore;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.PathRemappingDevice;
import io.sierra.storage.meta.StoreMetadata;
import java.io.IOException;
import java.util.Optional;

/**
 * A view of a restore's directory that can be opened as a store before the restore is complete. It
 * keeps {@code meta.json} under a temporary name, so that no server accepts the directory if the
 * restore is interrupted. The restore keeps holding the lock.
 */
public final class IncompleteRestoreDevice extends PathRemappingDevice {
    private static final String PREFIX = "unfinished-";

    private final Device device;

    public IncompleteRestoreDevice(Device device) {
        super(device, IncompleteRestoreDevice::physicalPath);
        this.device = device;
    }

    @Override
    public Optional<String> linkTarget(String path) throws IOException {
        return device.linkTarget(path);
    }

    @Override
    public void createLink(String path, String target) throws IOException {
        device.createLink(path, target);
    }

    @Override
    public Device openExternalDirectory(String directory) throws IOException {
        return device.openExternalDirectory(directory);
    }

    @Override
    public String directoryIdentityOf(String directory) throws IOException {
        return device.directoryIdentityOf(directory);
    }

    @Override
    public long totalBytes() throws IOException {
        return device.totalBytes();
    }

    static String physicalPath(String path) {
        return path.startsWith(StoreMetadata.PATH) ? PREFIX + path : path;
    }
}
