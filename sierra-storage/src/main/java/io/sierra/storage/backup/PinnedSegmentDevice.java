package io.sierra.storage.backup;

import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.segment.SegmentHeader;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * A read-only view of a store that keeps segment files open from their first use. Compaction
 * replaces a file under its name, so the view keeps reading the generation that it first saw, along
 * with anything appended to it. A file in cold storage cannot be kept that way; see {@link
 * ColdSegmentFile}. Not thread-safe.
 */
final class PinnedSegmentDevice implements Device {
    private final Device device;
    private final Predicate<String> pins;
    private final Map<String, DeviceFile> pinned = new HashMap<>();

    private PinnedSegmentDevice(Device device, Predicate<String> pins) {
        this.device = device;
        this.pins = pins;
    }

    /** Returns a view that pins the selected paths. Closing it leaves the store open. */
    static StoreFiles of(StoreFiles store, Predicate<String> pins) {
        return StoreFiles.of(new PinnedSegmentDevice(store.device(), pins), store.meta());
    }

    @Override
    public DeviceFile openForReading(String path) throws IOException {
        if (!path.endsWith("/data.evts")) {
            return device.openForReading(path);
        }
        DeviceFile file = pinned.get(path);
        if (file == null) {
            file = ColdSegmentFile.open(device, path);
            if (!pins.test(path) || isBlank(file)) {
                return file;
            }
            pinned.put(path, file);
        }
        return new BorrowedFile(file);
    }

    /** Returns true if the segment has no frame yet, so a server may still recreate it. */
    private static boolean isBlank(DeviceFile file) {
        ByteBuffer firstFrame = ByteBuffer.allocate(Long.BYTES);
        try {
            file.read(firstFrame, SegmentHeader.LENGTH_BYTES);
            return firstFrame.getLong(0) == 0;
        } catch (IOException _) { // the caller's own read reports the error
            return false;
        }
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
    public void close() throws IOException {
        for (DeviceFile file : pinned.values()) {
            file.close();
        }
        pinned.clear();
    }

    @Override
    public void lock() {
        throw readOnly();
    }

    @Override
    public DeviceFile create(String path) {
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
    public void rename(String from, String to) {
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

    static UnsupportedOperationException readOnly() {
        return new UnsupportedOperationException(
                "cannot modify the store through a backup's read-only view");
    }

    /** A pinned file, which stays open when its reader closes it. */
    private record BorrowedFile(DeviceFile file) implements DeviceFile {
        @Override
        public String name() {
            return file.name();
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public int read(ByteBuffer target, long fileOffset) throws IOException {
            return file.read(target, fileOffset);
        }

        @Override
        public void awaitEndOfErrors() {
            file.awaitEndOfErrors();
        }

        @Override
        public MemorySegment map(long fileOffset, long lengthBytes, Arena arena)
                throws IOException {
            return file.map(fileOffset, lengthBytes, arena);
        }

        @Override
        public boolean isPacked() {
            return file.isPacked();
        }

        @Override
        public DeviceFile stored() {
            return new BorrowedFile(file.stored());
        }

        @Override
        public void close() {}

        @Override
        public void setSize(long sizeBytes) {
            throw readOnly();
        }

        @Override
        public void write(ByteBuffer source, long fileOffset) {
            throw readOnly();
        }

        @Override
        public void sync() {
            throw readOnly();
        }
    }
}
