package io.sierra.backup;

import io.sierra.storage.check.StoreFiles;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.ForwardingFile;
import io.sierra.storage.io.ReadOnlyDevice;
import io.sierra.storage.segment.SegmentHeader;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A read-only view of a store that keeps segment files open from their first use. Compaction
 * replaces a file under its name, so the view keeps reading the generation that it first saw, along
 * with anything appended to it. A file in cold storage cannot be kept that way; see {@link
 * ColdSegmentFile}. Not thread-safe.
 */
final class PinnedSegmentDevice extends ReadOnlyDevice {
    private final Predicate<String> pins;
    private final Map<String, DeviceFile> pinned = new HashMap<>();

    private PinnedSegmentDevice(Device device, Predicate<String> pins) {
        super(device);
        this.pins = pins;
    }

    /** Returns a view that pins the selected paths. Closing it leaves the store open. */
    static StoreFiles of(StoreFiles store, Predicate<String> pins) {
        return StoreFiles.of(new PinnedSegmentDevice(store.device(), pins), store.metadata());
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
    public void close() throws IOException {
        for (DeviceFile file : pinned.values()) {
            file.close();
        }
        pinned.clear();
    }

    /** A pinned file, which stays open when its reader closes it. */
    private static final class BorrowedFile extends ForwardingFile {
        BorrowedFile(DeviceFile file) {
            super(file);
        }

        @Override
        public DeviceFile physicalFile() {
            return new BorrowedFile(file.physicalFile());
        }

        @Override
        public void close() {}
    }
}
