package io.sierra.storage.index;

import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import io.sierra.storage.io.ForwardingFile;
import io.sierra.storage.io.ReadOnlyDevice;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * A device that compares written bytes with the existing index file instead of storing them. This
 * works because the same frames always produce a byte-identical index.
 */
final class IndexComparingDevice extends ReadOnlyDevice {
    private @Nullable ComparingFile currentFile;

    IndexComparingDevice(Device device) {
        super(device);
    }

    /** Thrown when the existing file differs from the bytes being written. */
    static final class DifferenceException extends IOException {
        private final long fileOffset;

        DifferenceException(long fileOffset, String problem) {
            super(problem);
            this.fileOffset = fileOffset;
        }

        long fileOffset() {
            return fileOffset;
        }
    }

    /** Opens the existing file that the temporary file would replace. */
    @Override
    public DeviceFile create(String temporaryPath) throws IOException {
        String path =
                temporaryPath.substring(
                        0, temporaryPath.length() - IndexPaths.TEMPORARY_SUFFIX.length());
        ComparingFile file = new ComparingFile(device.openForReading(path));
        currentFile = file;
        return file;
    }

    private static final class ComparingFile extends ForwardingFile {
        private long end;

        ComparingFile(DeviceFile actual) {
            super(actual);
        }

        @Override
        public void write(ByteBuffer expected, long fileOffset) throws IOException {
            byte[] wanted = new byte[expected.remaining()];
            expected.get(wanted);
            byte[] found = new byte[wanted.length];
            int count = file.read(ByteBuffer.wrap(found), fileOffset);
            IndexBlock.matchTrailerFormat(wanted, found);
            int difference = Arrays.mismatch(wanted, 0, count, found, 0, count);
            if (difference >= 0) {
                int at = difference & -Long.BYTES;
                throw new DifferenceException(
                        fileOffset + at,
                        "should be %s but is %s".formatted(word(wanted, at), word(found, at)));
            }
            if (count < wanted.length) {
                throw new DifferenceException(fileOffset + count, "the file is truncated");
            }
            end = Math.max(end, fileOffset + wanted.length);
        }

        private static String word(byte[] bytes, int at) {
            return HexFormat.of().formatHex(bytes, at, Math.min(at + Long.BYTES, bytes.length));
        }

        @Override
        public void sync() {
            // nothing is written
        }

        void requireEnd() throws IOException {
            if (file.size() != end) {
                throw new DifferenceException(
                        end,
                        "should be the end of the file, but the file is %d bytes long"
                                .formatted(file.size()));
            }
        }

        @Override
        public DeviceFile physicalFile() {
            return this;
        }

        @Override
        public void setSize(long sizeBytes) {
            throw new UnsupportedOperationException();
        }
    }

    /** Checks that the existing file has no bytes beyond those compared. */
    @Override
    public void rename(String from, String to) throws IOException {
        if (currentFile != null) {
            currentFile.requireEnd();
        }
    }

    @Override
    public void delete(String path) {
        // nothing was created
    }

    @Override
    public void createDirectories(String directory) {
        // nothing is created
    }

    @Override
    public void syncDirectory(String directory) {
        // nothing was changed
    }
}
