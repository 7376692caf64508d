package io.sierra.storage.io;

import java.io.IOException;
import java.util.List;

/**
 * A directory of another disk that is mounted in a {@link MemoryDevice}. Like an object store, it
 * supports neither renaming nor modifying files.
 *
 * @param base the directory's path on that disk
 * @param name the directory's path as seen through the mount
 */
record MountedDirectory(Device disk, String base, String name) implements Device {
    private String pathOf(String path) {
        return path.isEmpty() || base.isEmpty() ? base + path : base + "/" + path;
    }

    @Override
    public void lock() {
        throw new AssertionError("an archive is shared");
    }

    @Override
    public DeviceFile create(String path) throws IOException {
        return disk.create(pathOf(path));
    }

    @Override
    public DeviceFile open(String path) {
        throw new AssertionError("changes " + path);
    }

    @Override
    public DeviceFile openForReading(String path) throws IOException {
        return disk.openForReading(pathOf(path));
    }

    @Override
    public boolean exists(String path) throws IOException {
        return disk.exists(pathOf(path));
    }

    @Override
    public List<String> list(String directory) throws IOException {
        return disk.list(pathOf(directory));
    }

    @Override
    public void createDirectories(String directory) throws IOException {
        disk.createDirectories(pathOf(directory));
    }

    @Override
    public void rename(String from, String to) {
        throw new AssertionError("renames " + from);
    }

    @Override
    public void delete(String path) throws IOException {
        disk.delete(pathOf(path));
    }

    @Override
    public void syncDirectory(String directory) throws IOException {
        disk.syncDirectory(pathOf(directory));
    }

    @Override
    public long usableBytes() throws IOException {
        return disk.usableBytes();
    }

    @Override
    public String describe(String path) {
        return path.isEmpty() ? name : name + "/" + path;
    }

    @Override
    public void close() {}
}
