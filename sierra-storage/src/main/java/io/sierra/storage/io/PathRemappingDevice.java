package io.sierra.storage.io;

import java.io.IOException;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * A view of a {@link Device}, the store's file system abstraction, that maps some paths to other
 * paths. The view has no directory lock of its own.
 */
public class PathRemappingDevice implements Device {
    private final Device device;
    private final UnaryOperator<String> physical;

    public PathRemappingDevice(Device device, UnaryOperator<String> physical) {
        this.device = device;
        this.physical = physical;
    }

    @Override
    public void lock() {}

    @Override
    public DeviceFile create(String path) throws IOException {
        return device.create(physical.apply(path));
    }

    @Override
    public DeviceFile open(String path) throws IOException {
        return device.open(physical.apply(path));
    }

    @Override
    public DeviceFile openForReading(String path) throws IOException {
        return device.openForReading(physical.apply(path));
    }

    @Override
    public boolean exists(String path) throws IOException {
        return device.exists(physical.apply(path));
    }

    @Override
    public long modificationStampOf(String path) throws IOException {
        return device.modificationStampOf(physical.apply(path));
    }

    @Override
    public long storedLengthOf(String path) throws IOException {
        return device.storedLengthOf(physical.apply(path));
    }

    @Override
    public List<String> list(String directory) throws IOException {
        return device.list(physical.apply(directory));
    }

    @Override
    public void createDirectories(String directory) throws IOException {
        device.createDirectories(physical.apply(directory));
    }

    @Override
    public void rename(String from, String to) throws IOException {
        device.rename(physical.apply(from), physical.apply(to));
    }

    @Override
    public void delete(String path) throws IOException {
        device.delete(physical.apply(path));
    }

    @Override
    public void syncDirectory(String directory) throws IOException {
        device.syncDirectory(physical.apply(directory));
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
        return device.describe(physical.apply(path));
    }

    @Override
    public void close() {}
}
