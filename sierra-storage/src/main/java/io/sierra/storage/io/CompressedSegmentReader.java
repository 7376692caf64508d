package io.sierra.storage.io;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Finds and decodes the frames of a compressed segment, one group at a time. Not thread-safe. */
public final class CompressedSegmentReader {
    private static final int MIN_BUFFER_BYTES = 2_048;

    private final CompressedSegment segment;
    private final CompressedSegment.Source metadata;
    private final CompressedSegment.Source groups;
    private final CompressedFrameDecoder decoder;
    private final ByteBuffer block =
            CompressedLayout.allocateBuffer(CompressedFileHeader.BLOCK_BYTES);
    private boolean hasBlock;
    private ByteBuffer records = CompressedLayout.allocateBuffer(0);

    /** The logical start of the group in {@link #records}, or -1. */
    private long recordsStart = -1;

    /** The logical and physical range of consecutive frames. Both ends are exclusive. */
    public record Group(long start, long end, long storedStart, long storedEnd) {
        /** Returns true for one large frame that is stored unchanged, without trailing zeros. */
        public boolean isVerbatim() {
            return end - start > CompressedLayout.MAX_FRAME_BYTES;
        }
    }

    CompressedSegmentReader(
            CompressedSegment segment,
            CompressedSegment.Source metadata,
            CompressedSegment.Source groups) {
        this.segment = segment;
        this.metadata = metadata;
        this.groups = groups;
        this.decoder =
                new CompressedFrameDecoder(
                        segment.head().checksumSeed(),
                        segment.head().baseMillis(),
                        (bytes, offset, length, target) ->
                                segment.decompress(metadata, bytes, offset, length, target));
    }

    /**
     * Returns a reader of a mapped file. The reader copies what it reads, because zstd would crash
     * the JVM on an unreadable page.
     */
    static CompressedSegmentReader of(
            CompressedSegment segment, MemorySegment mapped, PagePreloader pages) {
        CompressedSegment.Source source =
                (target, offset) -> {
                    int length = Math.clamp(mapped.byteSize() - offset, 0, target.remaining());
                    if (length > 0) {
                        MappedPageGuard
                                .throwPendingError(); // do not swallow an error of an index lookup
                        pages.fetch(offset, offset + length);
                        try {
                            MemorySegment.copy(
                                    mapped,
                                    ValueLayout.JAVA_BYTE,
                                    offset,
                                    target.array(),
                                    target.position(),
                                    length);
                            MappedPageGuard.throwPendingError();
                        } catch (InternalError e) {
                            throw new IOException(e.getMessage(), e);
                        }
                    }
                    return !target.position(target.position() + length).hasRemaining();
                };
        return new CompressedSegmentReader(segment, source, source);
    }

    /**
     * Returns the group that covers an offset, or null if there is none or the table is corrupt.
     */
    public @Nullable Group groupAt(long fileOffset) throws IOException {
        if (!isInBlock(fileOffset) && !findBlock(fileOffset)) {
            return null;
        }
        int entry = 0;
        while (offsetAt(entry + 1, 0) <= fileOffset) {
            entry++;
        }
        return new Group(
                offsetAt(entry, 0),
                offsetAt(entry + 1, 0),
                offsetAt(entry, Integer.BYTES),
                offsetAt(entry + 1, Integer.BYTES));
    }

    private boolean isInBlock(long fileOffset) {
        return hasBlock
                && offsetAt(0, 0) <= fileOffset
                && fileOffset < offsetAt(CompressedFileHeader.GROUPS_PER_BLOCK, 0);
    }

    private long offsetAt(int entry, int field) {
        return Integer.toUnsignedLong(
                        block.getInt(entry * CompressedFileHeader.ENTRY_BYTES + field))
                * CompressedFileHeader.UNIT_BYTES;
    }

    /** An exponential search. Its first guess is right if the segment has only short frames. */
    private boolean findBlock(long fileOffset) throws IOException {
        CompressedFileHeader head = segment.head();
        long bytesPerBlock =
                Math.max(
                        CompressedFileHeader.GROUPS_PER_BLOCK * CompressedFileHeader.GROUP_BYTES,
                        head.dataEnd() / head.tableBlocks());
        long low = 0;
        long high = head.tableBlocks() - 1L;
        long guess = Math.min(fileOffset / bytesPerBlock, high);
        for (long step = 1; low <= high && readBlock((int) guess); step *= 2) {
            if (isInBlock(fileOffset)) {
                return true;
            }
            if (fileOffset < offsetAt(0, 0)) {
                high = guess - 1;
            } else {
                low = guess + 1;
            }
            guess = Math.clamp((low + high) / 2, guess - step, guess + step);
        }
        return false;
    }

    private boolean readBlock(int number) throws IOException {
        hasBlock = false; // in case the read throws
        long offset = CompressedFileHeader.blockOffset(segment.head().dictionaryBytes(), number);
        hasBlock = segment.readMetadata(metadata, offset, block, read -> isBlock(read, number));
        return hasBlock;
    }

    private static boolean isBlock(ByteBuffer bytes, int number) {
        int end = CompressedFileHeader.BLOCK_CHECKSUM_OFFSET;
        return bytes.getInt(CompressedFileHeader.BLOCK_NUMBER_OFFSET) == number
                && bytes.getInt(end) == CompressedFileHeader.checksum(bytes, 0, end);
    }

    /** Decodes the frame that covers an offset in a group of records; null if it is corrupt. */
    public CompressedFrameDecoder.@Nullable Frame frameAt(Group group, long fileOffset)
            throws IOException {
        if (recordsStart != group.start) {
            recordsStart = -1;
            int length =
                    Math.clamp(
                            group.storedEnd - group.storedStart,
                            0,
                            CompressedLayout.MAX_RECORD_BYTES);
            if (records.capacity() < length) {
                records =
                        CompressedLayout.allocateBuffer(
                                Math.max(length + length / 4, MIN_BUFFER_BYTES));
            }
            var _ = groups.read(records.clear().limit(length), group.storedStart);
            records.flip(); // a truncated file may still have the first records
            recordsStart = group.start;
        }
        return decoder.decode(records, group.start, fileOffset);
    }

    /** See {@link CompressedFrameDecoder#corruptionEndOffset}. */
    long corruptEnd() {
        return decoder.corruptionEndOffset();
    }
}
