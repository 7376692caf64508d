package io.sierra.storage.io;

import io.sierra.storage.io.DiskFaultInjector.Operation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** A device wrapper that injects the faults configured in a {@link DiskFaultInjector}. */
public final class FaultyDevice implements Device {
    private final Device device;
    private final DiskFaultInjector faults;

    public FaultyDevice(Device device) {
        this(device, new DiskFaultInjector());
    }

    private FaultyDevice(Device device, DiskFaultInjector faults) {
        this.faults = faults;
        this.device = device;
    }

    public DiskFaultInjector faults() {
        return faults;
    }

    /** Flips the bits of {@code mask} in one byte of a file, bypassing faults and counters. */
    public void flipBits(String path, long fileOffset, int mask) throws IOException {
        if (device instanceof MemoryDevice memory) {
            memory.flipBits(path, fileOffset, mask);
            return;
        }
        try (DeviceFile file = device.open(path)) {
            ByteBuffer one = ByteBuffer.allocate(1);
            if (file.read(one, fileOffset) != 1) {
                throw new IOException(file.name() + ": no byte at " + fileOffset);
            }
            one.put(0, (byte) (one.get(0) ^ mask)).flip();
            file.write(one, fileOffset);
        }
    }

    @Override
    public void lock() throws IOException {
        faults.before(Operation.LOCK, "");
        device.lock();
    }

    @Override
    public DeviceFile create(String path) throws IOException {
        faults.before(Operation.CREATE, path);
        return new FaultyFile(path, device.create(path), faults);
    }

    @Override
    public DeviceFile open(String path) throws IOException {
        faults.before(Operation.OPEN, path);
        return new FaultyFile(path, device.open(path), faults);
    }

    @Override
    public DeviceFile openForReading(String path) throws IOException {
        faults.before(Operation.OPEN, path);
        return new FaultyFile(path, device.openForReading(path), faults);
    }

    @Override
    public DeviceFile createUncached(String path) throws IOException {
        faults.before(Operation.CREATE, path);
        return new FaultyFile(path, device.create(path), faults, faults.blockBytes());
    }

    @Override
    public DeviceFile openUncachedForReading(String path) throws IOException {
        faults.before(Operation.OPEN, path);
        return new FaultyFile(path, device.openForReading(path), faults, faults.blockBytes());
    }

    @Override
    public boolean exists(String path) throws IOException {
        faults.before(Operation.EXISTS, path);
        return device.exists(path);
    }

    @Override
    public List<String> list(String directory) throws IOException {
        faults.before(Operation.LIST, directory);
        return device.list(directory);
    }

    @Override
    public void createDirectories(String directory) throws IOException {
        faults.before(Operation.CREATE_DIRECTORIES, directory);
        device.createDirectories(directory);
    }

    @Override
    public void rename(String from, String to) throws IOException {
        faults.before(Operation.RENAME, to);
        device.rename(from, to);
    }

    @Override
    public void delete(String path) throws IOException {
        faults.before(Operation.DELETE, path);
        device.delete(path);
    }

    @Override
    public long modificationStampOf(String path) throws IOException {
        faults.before(Operation.EXISTS, path);
        return device.modificationStampOf(path);
    }

    @Override
    public String directoryIdentityOf(String directory) throws IOException {
        return device.directoryIdentityOf(directory);
    }

    @Override
    public Optional<String> linkTarget(String path) throws IOException {
        faults.requireRunning();
        return device.linkTarget(path);
    }

    @Override
    public void createLink(String path, String target) throws IOException {
        faults.before(Operation.CREATE, path);
        device.createLink(path, target);
    }

    /** Opens an outside directory, which shares this device's injected faults. */
    @Override
    public Device openExternalDirectory(String directory) throws IOException {
        faults.requireRunning();
        return new FaultyDevice(device.openExternalDirectory(directory), faults);
    }

    @Override
    public void syncDirectory(String directory) throws IOException {
        faults.before(Operation.SYNC_DIRECTORY, directory);
        device.syncDirectory(directory);
    }

    @Override
    public long usableBytes() throws IOException {
        faults.requireRunning();
        return Math.min(device.usableBytes(), faults.usableBytes());
    }

    @Override
    public boolean overwritesInPlace() {
        return device.overwritesInPlace();
    }

    @Override
    public String describe(String path) {
        return device.describe(path);
    }

    @Override
    public void close() throws IOException {
        device.close();
    }
}
