package io.sierra.storage.catalogue;

import io.sierra.storage.index.ThrottledFileWriter;
import io.sierra.storage.index.WritePace;
import io.sierra.storage.io.AtomicFile;
import io.sierra.storage.io.Device;
import io.sierra.storage.io.DeviceFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Writes catalogue files under a temporary name, which is deleted if the write fails.
 *
 * @param cancelled polled before each block
 */
record CatalogueFileWriter(Device device, BooleanSupplier cancelled) {

    /** Writes a file, and makes its contents and directory entry durable. */
    void write(CatalogueFileId id, RowCursor rows, Supplier<WritePace> pace) throws IOException {
        write(id, id.path(), rows, pace);
    }

    /** Durably writes a file under a given path in the catalogue directory. */
    void write(CatalogueFileId id, String path, RowCursor rows, Supplier<WritePace> pace)
            throws IOException {
        String directory = CatalogueFileId.directory(id.bucketId());
        String temporaryPath = path + AtomicFile.TEMPORARY_SUFFIX;
        device.createDirectories(directory);
        device.delete(temporaryPath);
        boolean isWritten = false;
        try {
            try (DeviceFile file = device.create(temporaryPath)) {
                new WriteOperation(id, file, pace).run(rows);
            }
            device.rename(temporaryPath, path);
            isWritten = true;
        } finally {
            if (!isWritten) device.delete(temporaryPath);
        }
        device.syncDirectory(directory);
    }

    private final class WriteOperation {
        private final CatalogueFileId id;
        private final DeviceFile file;
        private final ThrottledFileWriter pacing;
        private final ByteBuffer block = CatalogueRowBlock.newBuffer();
        private long blockCount;
        private long firstNanos = Long.MAX_VALUE;
        private long lastNanos = Long.MIN_VALUE;

        WriteOperation(CatalogueFileId id, DeviceFile file, Supplier<WritePace> pace) {
            this.id = id;
            this.file = file;
            this.pacing = new ThrottledFileWriter(file, pace);
        }

        void run(RowCursor rows) throws IOException {
            PrefixSumBuilder sums = new PrefixSumBuilder();
            for (CatalogueRow row = rows.next(); row != null; row = rows.next()) {
                if (row.kind() == CatalogueRowKind.SEGMENT) {
                    firstNanos = Math.min(firstNanos, row.value(0));
                    lastNanos = Math.max(lastNanos, row.value(1));
                }
                if (put(row)) sums.beginBlock(blockCount);
                sums.add(row);
            }
            RowCursor last = sums.rows();
            for (CatalogueRow row = last.next(); row != null; row = last.next()) {
                var _ = put(row);
            }
            if (!CatalogueRowBlock.isEmpty(block)) writeBlock();
            file.write(new CatalogueFileHeader(id, blockCount, firstNanos, lastNanos).encode(), 0);
            file.sync();
            pacing.finish(CatalogueFile.offsetOf(blockCount));
        }

        /** Appends a row; returns true if the row started a new block. */
        private boolean put(CatalogueRow row) throws IOException {
            if (CatalogueRowBlock.put(block, row)) return false;
            writeBlock();
            row.putInto(block);
            return true;
        }

        private void writeBlock() throws IOException {
            if (cancelled.getAsBoolean()) {
                throw new IOException("building the stream list was canceled");
            }
            CatalogueRowBlock.seal(block, id, blockCount);
            file.write(block, CatalogueFile.offsetOf(blockCount++));
            CatalogueRowBlock.reset(block);
            pacing.maybeThrottle(CatalogueFile.offsetOf(blockCount));
        }
    }
}
