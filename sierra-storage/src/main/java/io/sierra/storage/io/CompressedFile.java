package io.sierra.storage.io;

import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** A read-only view of a compressed segment file, whose reads return the original bytes. */
final class CompressedFile extends CompactedFileView {
    /** Replaces bytes that cannot be decoded. Zeros would look like the end of the log. */
    private static final byte CORRUPT = (byte) 0xEE;

    private final CompressedSegment segment;
    private final CompressedSegmentReader reader;

    /** The same file, opened for direct I/O, or {@link #file}. */
    private final DeviceFile uncached;

    /** Aligns and batches the direct reads of groups; null without direct I/O. */
    private final @Nullable FileWindow window;

    /** Callers often read a frame's header and body separately. */
    private CompressedFrameDecoder.@Nullable Frame lastFrame;

    private boolean hasReplacedBytes;

    CompressedFile(DeviceFile file, @Nullable DeviceFile uncached, CompressedSegment segment) {
        super(file);
        this.uncached = uncached == null ? file : uncached;
        this.window = uncached == null ? null : new FileWindow(uncached);
        this.segment = segment;
        this.reader = new CompressedSegmentReader(segment, this::readCached, this::readGroup);
    }

    private boolean readCached(ByteBuffer target, long offset) throws IOException {
        file.read(target, offset);
        return !target.hasRemaining();
    }

    private boolean readGroup(ByteBuffer target, long offset) throws IOException {
        if (window == null || !window.tryLoad(offset, target.remaining())) {
            return readCached(target, offset);
        }
        String problem = window.readErrorIn(offset, offset + target.remaining());
        if (problem != null) {
            throw new IOException(problem);
        }
        target.put(
                window.bytes()
                        .asSlice(offset - window.startOffset(), target.remaining())
                        .asByteBuffer());
        return true;
    }

    @Override
    public synchronized int read(ByteBuffer target, long fileOffset) throws IOException {
        int length = Math.clamp(size() - fileOffset, 0, target.remaining());
        ByteBuffer part = target.slice(target.position(), length);
        while (part.hasRemaining()) {
            readSome(part, fileOffset + part.position());
        }
        target.position(target.position() + length);
        return length;
    }

    private void readSome(ByteBuffer target, long offset) throws IOException {
        CompressedFileHeader head = segment.head();
        if (offset >= head.dataEnd()) {
            fill(target, target.remaining(), (byte) 0);
        } else if (offset < CompressedFileHeader.SEGMENT_HEADER_BYTES) {
            int length = CompressedFileHeader.SEGMENT_HEADER_BYTES;
            byte[] header =
                    segment.readMetadata(this::readCached, 0, length, head.segmentHeaderChecksum());
            if (header == null) {
                fillCorrupt(target, length - offset);
            } else {
                copy(
                        new CompressedFrameDecoder.Frame(0, length, MemorySegment.ofArray(header)),
                        offset,
                        target);
            }
        } else if (lastFrame != null && lastFrame.start() <= offset && offset < lastFrame.end()) {
            copy(lastFrame, offset, target);
        } else {
            CompressedSegmentReader.Group group = reader.groupAt(offset);
            if (group == null) {
                long rest =
                        CompressedFileHeader.GROUP_BYTES
                                - offset % CompressedFileHeader.GROUP_BYTES;
                fillCorrupt(target, Math.min(rest, head.dataEnd() - offset));
            } else if (group.isVerbatim()) {
                readVerbatim(group, target, offset);
            } else {
                lastFrame = reader.frameAt(group, offset);
                if (lastFrame == null) {
                    fillCorrupt(target, Math.min(reader.corruptEnd(), group.end()) - offset);
                }
            }
        }
    }

    private void readVerbatim(CompressedSegmentReader.Group group, ByteBuffer target, long offset)
            throws IOException {
        long start = group.storedStart() + offset - group.start();
        if (start >= group.storedEnd()) {
            fill(target, group.end() - offset, (byte) 0);
            return;
        }
        int length =
                (int)
                        Math.min(
                                group.storedEnd() - start,
                                Math.min(target.remaining(), FileWindow.CHUNK_BYTES));
        ByteBuffer part = target.slice(target.position(), length);
        if (!readGroup(part, start)) {
            fillCorrupt(part, length);
        }
        target.position(target.position() + length);
    }

    private static void copy(CompressedFrameDecoder.Frame frame, long offset, ByteBuffer target) {
        long length = Math.min(frame.end() - offset, target.remaining());
        target.put(frame.bytes().asSlice(offset - frame.start(), length).asByteBuffer());
    }

    private void fillCorrupt(ByteBuffer target, long maxBytes) {
        hasReplacedBytes = true;
        fill(target, maxBytes, CORRUPT);
    }

    private static void fill(ByteBuffer target, long maxBytes, byte value) {
        int length = (int) Math.min(maxBytes, target.remaining());
        MemorySegment.ofBuffer(target).asSlice(0, length).fill(value);
        target.position(target.position() + length);
    }

    @Override
    public boolean hadDecompressionErrors() {
        return hasReplacedBytes;
    }

    @Override
    public DeviceFile physicalFile() {
        return uncached;
    }

    /** Recovery would treat a file that ends with an entry as truncated, so zeros follow. */
    @Override
    public long size() {
        return segment.head().dataEnd() + FrameLayout.HEADER_LENGTH;
    }

    @Override
    public CompressedSegment compressedSegment() {
        return segment;
    }

    @Override
    public void close() throws IOException {
        try (file;
                window) {
            segment.evictDictionary();
        }
    }
}
