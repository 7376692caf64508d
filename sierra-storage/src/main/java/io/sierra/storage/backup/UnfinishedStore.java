package io.sierra.storage.backup;

import io.sierra.storage.MetaFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import java.io.IOException;
import java.util.List;

/**
 * The directory of a restore, to be opened as a store before it is one: {@code meta.json} has
 * another name there, so no server takes the directory if the restore is interrupted. The lock
 * stays with the restore.
 */
final class UnfinishedStore implements Device {
    private static final String PREFIX = "unfinished-";

    private final Device device;

    UnfinishedStore(Device device) {
        this.device = device;
    }

    /** Gives {@code meta.json} its name. */
    void finish() throws IOException {
        device.rename(real(MetaFile.PATH), MetaFile.PATH);
        device.syncDirectory("");
    }

    private static String real(String path) {
        return path.startsWith(MetaFile.PATH) ? PREFIX + path : path;
    }

    @Override
    public void lock() {}

    @Override
    public DeviceFile create(String path) throws IOException {
        return device.create(real(path));
    }

    @Override
    public DeviceFile open(String path) throws IOException {
        return device.open(real(path));
    }

    @Override
    public DeviceFile openForReading(String path) throws IOException {
        return device.openForReading(real(path));
    }

    @Override
    public boolean exists(String path) throws IOException {
        return device.exists(real(path));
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
        device.rename(real(from), real(to));
    }

    @Override
    public void delete(String path) throws IOException {
        device.delete(real(path));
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
        return device.describe(real(path));
    }

    @Override
    public void close() {}
}
