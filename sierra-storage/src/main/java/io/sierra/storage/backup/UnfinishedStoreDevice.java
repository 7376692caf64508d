package io.sierra.storage.backup;

import io.sierra.storage.MetaFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import java.io.IOException;
import java.util.List;

/**
 * A view of a restore's directory that can be opened as a store before the restore is complete. It
 * keeps {@code meta.json} under a temporary name, so that no server accepts the directory if the
 * restore is interrupted. The restore keeps holding the lock.
 */
final class UnfinishedStoreDevice implements Device {
    private static final String PREFIX = "unfinished-";

    private final Device device;

    UnfinishedStoreDevice(Device device) {
        this.device = device;
    }

    /** Renames {@code meta.json} to its real name, which completes the restore. */
    void finish() throws IOException {
        device.rename(physicalPath(MetaFile.PATH), MetaFile.PATH);
        device.syncDirectory("");
    }

    private static String physicalPath(String path) {
        return path.startsWith(MetaFile.PATH) ? PREFIX + path : path;
    }

    @Override
    public void lock() {}

    @Override
    public DeviceFile create(String path) throws IOException {
        return device.create(physicalPath(path));
    }

    @Override
    public DeviceFile open(String path) throws IOException {
        return device.open(physicalPath(path));
    }

    @Override
    public DeviceFile openForReading(String path) throws IOException {
        return device.openForReading(physicalPath(path));
    }

    @Override
    public boolean exists(String path) throws IOException {
        return device.exists(physicalPath(path));
    }

    @Override
    public List<String> list(String directory) throws IOException {
        return device.list(directory);
    }

    @Override
    public void createDirectories(String directory) throws IOException {
        device.createDirectories(directory);
    }

    @Override
    public void rename(String from, String to) throws IOException {
        device.rename(physicalPath(from), physicalPath(to));
    }

    @Override
    public void delete(String path) throws IOException {
        device.delete(physicalPath(path));
    }

    @Override
    public void syncDirectory(String directory) throws IOException {
        device.syncDirectory(directory);
    }

    @Override
    public long usableBytes() throws IOException {
        return device.usableBytes();
    }

    @Override
    public boolean overwritesInPlace() {
        return device.overwritesInPlace();
    }

    @Override
    public String describe(String path) {
        return device.describe(physicalPath(path));
    }

    @Override
    public void close() {}
}
