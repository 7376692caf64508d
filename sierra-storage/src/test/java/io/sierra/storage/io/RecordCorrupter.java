package io.sierra.storage.io;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;

/** Corrupts exactly one frame, or the segment header, of a compressed file. */
final class RecordCorrupter {
    private RecordCorrupter() {}

    /** Returns false if the file does not store the byte at the logical offset. */
    static boolean corrupt(
            DeviceFile file,
            MemoryFileImage image,
            CompressedFileHeader head,
            long fileOffset,
            int mask)
            throws IOException {
        if (fileOffset < CompressedFileHeader.SEGMENT_HEADER_BYTES) {
            image.flip(CompressedFileHeader.BYTES + fileOffset, mask);
            image.flip(head.copyOffset() + fileOffset, mask);
            return true;
        }
        CompressedSegment.Source source =
                (target, offset) -> target.remaining() == file.read(target, offset);
        CompressedSegmentReader.Group group =
                Objects.requireNonNull(
                        new CompressedSegmentReader(new CompressedSegment(head), source, source)
                                .groupAt(fileOffset));
        if (group.isVerbatim()) {
            long stored = group.storedStart() + fileOffset - group.start();
            if (stored < group.storedEnd()) {
                image.flip(stored, mask);
            }
            return stored < group.storedEnd();
        }
        ByteBuffer records = ByteBuffer.allocate((int) (group.storedEnd() - group.storedStart()));
        file.read(records, group.storedStart());
        records.flip();
        for (long end = group.start() + 8L * varint(records);
                end <= fileOffset;
                end += 8L * varint(records)) {
            skip(records);
        }
        var _ = varint(records);
        records.get(); // the flags
        skip(records); // the text
        // Increments the header checksum, because two flips could cancel each other.
        int first = records.get(records.position());
        image.flip(group.storedStart() + records.position(), (first ^ (first + 1)) & 0xFF);
        return true;
    }

    private static void skip(ByteBuffer records) {
        int length = varint(records);
        records.position(records.position() + length);
    }

    private static int varint(ByteBuffer bytes) {
        int first = bytes.get();
        return first >= 0 ? first : (first & 0x7F) | (varint(bytes) << 7);
    }
}
