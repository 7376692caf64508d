package io.sierra.backup.restore;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.PathRemappingDevice;
import io.sierra.storage.segment.SegmentId;
import java.io.IOException;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A file system view of the directory being restored that intercepts access to segment data files.
 * It runs a callback before such a file is opened for reading, and hands any rename over such a
 * file to a second callback.
 */
final class SegmentInterceptingDevice extends PathRemappingDevice {
    private static final Pattern DATA_FILE =
            Pattern.compile("buckets/(\\d+)/segments/(\\d+)/data\\.evts");

    private final long storeSalt;
    private final BeforeRead beforeRead;
    private final Replacer replacer;

    interface BeforeRead {
        void run(SegmentId segment) throws IOException;
    }

    /** Renames a file over a segment's data file. */
    interface Replacer {
        void replace(SegmentId segment, String path) throws IOException;
    }

    SegmentInterceptingDevice(
            Device device, long storeSalt, BeforeRead beforeRead, Replacer replacer) {
        super(device, path -> path);
        this.storeSalt = storeSalt;
        this.beforeRead = beforeRead;
        this.replacer = replacer;
    }

    @Override
    public DeviceFile openForReading(String path) throws IOException {
        Optional<SegmentId> segment = segmentAt(path);
        if (segment.isPresent()) {
            beforeRead.run(segment.get());
        }
        return super.openForReading(path);
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Optional<SegmentId> segment = segmentAt(to);
        if (segment.isPresent()) {
            replacer.replace(segment.get(), from);
        } else {
            super.rename(from, to);
        }
    }

    private Optional<SegmentId> segmentAt(String path) {
        Matcher name = DATA_FILE.matcher(path);
        return name.matches()
                ? Optional.of(
                        new SegmentId(
                                Integer.parseInt(name.group(1)),
                                Integer.parseInt(name.group(2)),
                                storeSalt))
                : Optional.empty();
    }
}
