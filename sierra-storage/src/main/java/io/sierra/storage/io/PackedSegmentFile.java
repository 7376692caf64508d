package io.sierra.storage.io;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/**
 * A read-only view of a compacted segment file, which omits long runs of zeros to free the space of
 * erased events. Reads return the zeros, so all offsets stay valid. See {@link ExtentTable}.
 */
public final class PackedSegmentFile extends CompactedFileView {
    /** Only segment files can be packed, so other files are not inspected. */
    private static final String SUFFIX = ".evts";

    private final ExtentTable table;

    private PackedSegmentFile(DeviceFile file, ExtentTable table) {
        super(file);
        this.table = table;
    }

    /** Wraps a file if it is a packed segment file; otherwise returns it unchanged. */
    static DeviceFile wrapIfPacked(DeviceFile file, String path) {
        return path.endsWith(SUFFIX) ? wrapIfPacked(file) : file;
    }

    /**
     * Wraps a segment file of any name if it is packed or compressed; otherwise returns it
     * unchanged. Retries after an I/O error, because such a file looks corrupt without its wrapper.
     */
    public static DeviceFile wrapIfPacked(DeviceFile file) {
        if (file.isPacked()) {
            return file;
        }
        try {
            return tryToWrap(file);
        } catch (IOException _) {
            file.backOffBeforeRetry();
        }
        try {
            return tryToWrap(file);
        } catch (IOException _) {
            return file; // reading the frames will report the same error
        }
    }

    private static DeviceFile tryToWrap(DeviceFile file) throws IOException {
        ByteBuffer head = ExtentTable.readHead(file);
        if (head == null) {
            return file;
        }
        CompressedFileHeader compressed = CompressedFileHeader.decode(head);
        if (compressed != null) {
            return new CompressedFile(
                    file, /* uncached= */ null, new CompressedSegment(compressed));
        }
        ExtentTable table = ExtentTable.read(file, head);
        return table == null ? file : new PackedSegmentFile(file, table);
    }

    @Override
    public long size() {
        return table.lengthBytes();
    }

    @Override
    public int read(ByteBuffer target, long fileOffset) throws IOException {
        int length = Math.clamp(size() - fileOffset, 0, target.remaining());
        int start = target.position();
        int piece = table.extentIndexAt(fileOffset);
        for (int done = 0; done < length; ) {
            long at = fileOffset + done;
            long end = piece < 0 ? 0 : table.logicalStartOf(piece) + lengthOf(piece);
            if (at < end) {
                int part = (int) Math.min(length - done, end - at);
                long physicalOffset =
                        table.physicalStartOf(piece) + at - table.logicalStartOf(piece);
                file.read(target.slice(start + done, part), physicalOffset);
                done += part;
            } else {
                long next =
                        piece + 1 < table.count()
                                ? table.logicalStartOf(piece + 1)
                                : Long.MAX_VALUE;
                int part = (int) Math.min(length - done, next - at);
                target.put(start + done, new byte[part]);
                done += part;
                piece++;
            }
        }
        target.position(start + length);
        return length;
    }

    private long lengthOf(int piece) {
        return table.physicalEndOf(piece) - table.physicalStartOf(piece);
    }

    @Override
    public DeviceFile physicalFile() {
        return file;
    }

    @Override
    public ExtentTable extentTableOf(MemorySegment mapped) {
        return table.in(mapped);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
