package io.sierra.storage.io;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.agrona.collections.IntArrayList;

/** Writes a {@link PackedSegmentFile} sequentially. Not thread-safe. */
public final class PackedSegmentWriter {
    private final DeviceFile file;

    /** The logical and physical offset of each piece, in 8-byte units. */
    private final IntArrayList offsets = new IntArrayList();

    private long physicalEnd = ExtentTable.HEAD_BYTES;
    private long end = -1;

    /** Creates a writer for an empty file. */
    public PackedSegmentWriter(DeviceFile file) {
        this.file = file;
    }

    /** Writes bytes at an ascending, 8-byte-aligned logical offset. Gaps read as zeros. */
    public void write(ByteBuffer source, long fileOffset) throws IOException {
        int length = source.remaining();
        if (length == 0) {
            return;
        }
        if (fileOffset != end) {
            physicalEnd =
                    Math.ceilDiv(physicalEnd, ExtentTable.UNIT_BYTES) * ExtentTable.UNIT_BYTES;
            offsets.addInt((int) (fileOffset / ExtentTable.UNIT_BYTES));
            offsets.addInt((int) (physicalEnd / ExtentTable.UNIT_BYTES));
        }
        file.write(source, physicalEnd);
        physicalEnd += length;
        end = fileOffset + length;
    }

    /** Returns the physical length written so far. */
    public long writtenBytes() {
        return physicalEnd;
    }

    /** Writes the table and the head, given the logical length. The caller must sync the file. */
    public void finish(long lengthBytes) throws IOException {
        long start = Math.ceilDiv(physicalEnd, ExtentTable.UNIT_BYTES) * ExtentTable.UNIT_BYTES;
        ExtentTable.EncodedMetadata table =
                ExtentTable.encode(offsets.toIntArray(), start, lengthBytes);
        file.write(table.end(), start);
        file.write(table.head(), 0);
    }
}
