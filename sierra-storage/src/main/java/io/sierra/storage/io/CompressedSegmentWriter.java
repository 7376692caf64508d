package io.sierra.storage.io;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.concurrent.TimeUnit;

/**
 * Writes a compressed segment file. The caller supplies the segment's contents twice: to {@link
 * #sampleContents}, which sizes the table and samples the frames, and to {@link #write}. Not
 * thread-safe.
 */
public final class CompressedSegmentWriter {
    private static final int BATCH_BYTES = 128 << 10;

    /** Receives bytes for an offset of a file. */
    public interface Output {
        void write(ByteBuffer bytes, long fileOffset) throws IOException;
    }

    /** The header and the valid frames of a segment. */
    public interface Contents {
        /** Writes whole frames in order. The last frame of each call may omit trailing zeros. */
        void writeTo(Output output) throws IOException;
    }

    private final long checksumSeed;
    private final ZstdDictionaryTrainer trainer = new ZstdDictionaryTrainer();
    private final byte[] segmentHeader = new byte[CompressedFileHeader.SEGMENT_HEADER_BYTES];
    private final ByteBuffer batch =
            CompressedLayout.allocateBuffer(BATCH_BYTES + CompressedLayout.MAX_RECORD_BYTES);
    private long baseMillis;
    private int groupCount;
    private long previousFrame;
    private long dataEnd;

    /** The physical offset of {@link #batch}. */
    private long batchStart;

    public CompressedSegmentWriter(long checksumSeed) {
        this.checksumSeed = checksumSeed;
    }

    /** Makes the first pass over the contents. */
    public void sampleContents(Contents contents) throws IOException {
        forEachFrame(
                contents,
                (frame, offset) -> {
                    groupCount += startsGroup(offset) ? 1 : 0;
                    if (!isVerbatim(offset) && frame.getInt(FrameLayout.EVENT_COUNT_OFFSET) > 0) {
                        trainer.offer(frame);
                        if (baseMillis == 0) {
                            baseMillis =
                                    TimeUnit.NANOSECONDS.toMillis(
                                            frame.getLong(
                                                    FrameLayout.HEADER_LENGTH
                                                            + EventLayout.TIMESTAMP_OFFSET));
                        }
                    }
                });
    }

    /** Writes the surveyed contents to an empty file, and returns the file's length. */
    public long write(Contents contents, Output file) throws IOException {
        CompressedSegment.requireLibrary();
        byte[] dictionary = trainer.train();
        int surveyedGroups = groupCount;
        int blocks = Math.ceilDiv(groupCount, CompressedFileHeader.GROUPS_PER_BLOCK);
        try (Arena arena = Arena.ofConfined();
                CompressedFrameEncoder encoder =
                        new CompressedFrameEncoder(baseMillis, dictionary)) {
            ByteBuffer metadata =
                    arena.allocate(CompressedFileHeader.blockOffset(dictionary.length, blocks))
                            .asByteBuffer();
            metadata.put(segmentHeader)
                    .put(dictionary)
                    .position((int) CompressedFileHeader.blockOffset(dictionary.length, 0));
            ByteBuffer table = metadata.slice().order(ByteOrder.LITTLE_ENDIAN);
            batchStart = (long) CompressedFileHeader.BYTES + metadata.capacity();
            groupCount = 0;
            forEachFrame(
                    contents,
                    (frame, offset) -> {
                        if (startsGroup(offset)) {
                            if (++groupCount > surveyedGroups) {
                                throw new IOException(
                                        "the segment changed while it was being compressed");
                            }
                            putEntry(table, offset);
                        }
                        putFrame(frame, offset, encoder, file);
                    });
            while (table.hasRemaining()) {
                putEntry(table, dataEnd);
            }
            flush(file);
            return finish(metadata, dictionary.length, blocks, file);
        }
    }

    private void forEachFrame(Contents contents, Output visitor) throws IOException {
        previousFrame = -CompressedFileHeader.GROUP_BYTES;
        dataEnd = segmentHeader.length;
        contents.writeTo((bytes, fileOffset) -> {
            ByteBuffer frames = bytes.slice().order(ByteOrder.LITTLE_ENDIAN);
            if (fileOffset == 0) {
                frames.get(0, segmentHeader);
            }
            while (dataEnd < fileOffset + frames.limit()) {
                long offset = dataEnd;
                int index = (int) (offset - fileOffset);
                int length = frames.getInt(index + FrameLayout.LENGTH_OFFSET);
                dataEnd += FrameLayout.align(length);
                visitor.write(
                        frames.slice(index, Math.min(length, frames.limit() - index))
                                .order(ByteOrder.LITTLE_ENDIAN),
                        offset);
                previousFrame = offset;
            }
        });
    }

    private boolean startsGroup(long frameOffset) {
        return frameOffset / CompressedFileHeader.GROUP_BYTES
                        != previousFrame / CompressedFileHeader.GROUP_BYTES
                || dataEnd - frameOffset > CompressedFileHeader.GROUP_BYTES;
    }

    private boolean isVerbatim(long frameOffset) {
        return dataEnd - frameOffset > CompressedLayout.MAX_FRAME_BYTES;
    }

    /** Ends the current group. The last entry of a block is also the first of the next block. */
    private void putEntry(ByteBuffer table, long fileOffset) {
        while ((batchStart + batch.position()) % CompressedFileHeader.UNIT_BYTES != 0) {
            batch.put((byte) 0);
        }
        table.putInt((int) (fileOffset / CompressedFileHeader.UNIT_BYTES));
        table.putInt((int) ((batchStart + batch.position()) / CompressedFileHeader.UNIT_BYTES));
        if (table.position() % CompressedFileHeader.BLOCK_BYTES
                == CompressedFileHeader.BLOCK_NUMBER_OFFSET) {
            int block = table.position() / CompressedFileHeader.BLOCK_BYTES;
            table.putInt(block);
            table.putInt(
                    CompressedFileHeader.checksum(
                            table, block * CompressedFileHeader.BLOCK_BYTES, table.position()));
            if (table.hasRemaining()) {
                putEntry(table, fileOffset);
            }
        }
    }

    private void putFrame(
            ByteBuffer frame, long offset, CompressedFrameEncoder encoder, Output file)
            throws IOException {
        if (isVerbatim(offset)) {
            for (int done = 0, length; done < frame.limit(); done += length) {
                length = Math.min(BATCH_BYTES, frame.limit() - done);
                flush(file);
                batch.put(frame.slice(done, length));
            }
        } else {
            encoder.encode(frame, offset, batch);
        }
        if (batch.position() >= BATCH_BYTES) {
            flush(file);
        }
    }

    private void flush(Output file) throws IOException {
        long start = batchStart;
        batchStart += batch.position();
        file.write(batch.flip(), start);
        batch.clear();
    }

    private long finish(ByteBuffer metadata, int dictionaryBytes, int blocks, Output file)
            throws IOException {
        int headerEnd = segmentHeader.length;
        CompressedFileHeader head =
                new CompressedFileHeader(
                        dataEnd,
                        checksumSeed,
                        baseMillis,
                        batchStart,
                        blocks,
                        dictionaryBytes,
                        CompressedFileHeader.checksum(
                                metadata, headerEnd, headerEnd + dictionaryBytes),
                        CompressedFileHeader.checksum(metadata, 0, headerEnd));
        long copyEnd = batchStart + metadata.capacity();
        file.write(metadata.clear(), batchStart);
        file.write(head.encode(), copyEnd);
        file.write(metadata.clear(), CompressedFileHeader.BYTES);
        file.write(head.encode(), 0);
        return copyEnd + CompressedFileHeader.BYTES;
    }
}
