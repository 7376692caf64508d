package io.sierra.storage.io;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The base class of read-only views of a {@link Device}, the store's file system abstraction. A
 * view never changes, locks or closes the underlying device.
 */
public abstract class ReadOnlyDevice implements Device {
    protected final Device device;

    protected ReadOnlyDevice(Device device) {
        this.device = device;
    }

    @Override
    public DeviceFile openForReading(String path) throws IOException {
        return device.openForReading(path);
    }

    @Override
    public boolean exists(String path) throws IOException {
        return device.exists(path);
    }

    @Override
    public List<String> list(String directory) throws IOException {
        return device.list(directory);
    }

    @Override
    public Optional<String> linkTarget(String path) throws IOException {
        return device.linkTarget(path);
    }

    @Override
    public long usableBytes() throws IOException {
        return device.usableBytes();
    }

    @Override
    public String describe(String path) {
        return device.describe(path);
    }

    @Override
    public void close() throws IOException {}

    @Override
    public void lock() {
        throw readOnly();
    }

    @Override
    public DeviceFile create(String path) throws IOException {
        throw readOnly();
    }

    @Override
    public DeviceFile open(String path) {
        throw readOnly();
    }

    @Override
    public void createDirectories(String directory) {
        throw readOnly();
    }

    @Override
    public void rename(String from, String to) throws IOException {
        throw readOnly();
    }

    @Override
    public void delete(String path) {
        throw readOnly();
    }

    @Override
    public void syncDirectory(String directory) {
        throw readOnly();
    }

    private UnsupportedOperationException readOnly() {
        return new UnsupportedOperationException("this view of " + describe("") + " is read-only");
    }
}
