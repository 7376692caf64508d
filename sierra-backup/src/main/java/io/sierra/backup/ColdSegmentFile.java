package io.sierra.backup;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.ForwardingFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * A read-only segment file in cold storage, which compaction may delete at any time. On an NFS or
 * FUSE mount, the open file then becomes unreadable. Compaction replaces the segment's link first,
 * so a changed link distinguishes such a failure from corruption.
 */
final class ColdSegmentFile extends ForwardingFile {
    private final Link link;

    /**
     * Thrown if a segment's file was replaced while in use. Unchecked, because the code that reads
     * segments takes an {@link IOException} for corruption.
     */
    static final class ReplacedException extends RuntimeException {
        ReplacedException(String name) {
            super(name + " was replaced while the backup was reading it");
        }
    }

    private interface Access<T> {
        T run() throws IOException;
    }

    /** The target of a segment's link before the file was opened; empty for a local file. */
    private record Link(Device device, String path, Optional<String> target) {
        /** Runs an access; if it fails and the link has changed, throws ReplacedException. */
        <T> T explainFailureOf(Access<T> access) throws IOException {
            try {
                return access.run();
            } catch (IOException e) {
                requireUnchanged();
                throw e;
            }
        }

        void requireUnchanged() throws IOException {
            if (!device.linkTarget(path).equals(target)) {
                throw new ReplacedException(device.describe(path));
            }
        }
    }

    private ColdSegmentFile(DeviceFile file, Link link) {
        super(file);
        this.link = link;
    }

    /** Opens a segment's data file, and wraps the file only if it is in cold storage. */
    static DeviceFile open(Device device, String path) throws IOException {
        Link link = new Link(device, path, device.linkTarget(path));
        DeviceFile file = link.explainFailureOf(() -> device.openForReading(path));
        try {
            link.requireUnchanged();
        } catch (IOException | ReplacedException e) {
            file.close();
            throw e;
        }
        return link.target.isPresent() ? new ColdSegmentFile(file, link) : file;
    }

    @Override
    public long size() throws IOException {
        long size = link.explainFailureOf(file::size);
        link.requireUnchanged(); // a deleted file may also appear empty
        return size;
    }

    @Override
    public int read(ByteBuffer target, long fileOffset) throws IOException {
        int count = link.explainFailureOf(() -> file.read(target, fileOffset));
        if (target.hasRemaining()) {
            link.requireUnchanged();
        }
        return count;
    }

    @Override
    public DeviceFile physicalFile() {
        return new ColdSegmentFile(file.physicalFile(), link);
    }
}
