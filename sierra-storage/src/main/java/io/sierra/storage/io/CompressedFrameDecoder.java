package io.sierra.storage.io;

import static io.sierra.storage.io.Varints.getSigned;
import static io.sierra.storage.io.Varints.getVarint;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a <i>record</i> of a compressed segment file into the original frame. The record may be
 * corrupt in any way. It keeps the frame's header checksum, which covers the recomputed body
 * checksum and thus verifies every restored byte. Not thread-safe.
 */
public final class CompressedFrameDecoder {
    /** Decompresses the zstd blocks of one segment. */
    public interface Decompressor {
        /** Writes a block's text to {@code target}; returns its length, or -1 if it is corrupt. */
        int decompress(byte[] block, int offset, int lengthBytes, byte[] target) throws IOException;
    }

    /**
     * A verified frame, which with its padding is at the start of {@code bytes} until the next call
     * of {@link #decode}.
     */
    public record Frame(long start, long end, MemorySegment bytes) {}

    private final long baseMillis;
    private final Decompressor zstd;
    private final CRC32C crc = new CRC32C();
    private final ByteBuffer seed = CompressedLayout.allocateBuffer(2 * Long.BYTES);
    private ByteBuffer frame = CompressedLayout.allocateBuffer(0);
    private MemorySegment frameMemory = MemorySegment.NULL;
    private ByteBuffer text = frame;
    private long corruptEnd;

    /** Caches the hash of the stream name, which all frames of a stream load share. */
    private @Nullable StreamId lastStream;

    public CompressedFrameDecoder(long checksumSeed, long baseMillis, Decompressor zstd) {
        this.seed.putLong(0, checksumSeed);
        this.baseMillis = baseMillis;
        this.zstd = zstd;
    }

    /**
     * Decodes the frame that covers an offset; returns null if its record is corrupt.
     *
     * @param records consecutive records in a heap buffer, of which the first starts at index 0
     * @param firstOffset file offset of the first record's frame
     */
    public @Nullable Frame decode(ByteBuffer records, long firstOffset, long fileOffset)
            throws IOException {
        corruptEnd = Long.MAX_VALUE;
        try {
            records.rewind();
            for (long start = firstOffset; ; ) {
                long frameBytes = getVarint(records) * FrameLayout.ALIGNMENT_BYTES;
                int recordBytes = (int) getVarint(records);
                if (frameBytes < FrameLayout.HEADER_LENGTH
                        || frameBytes > CompressedLayout.MAX_FRAME_BYTES
                        || recordBytes < 0) {
                    return null;
                }
                if (fileOffset < start + frameBytes) {
                    corruptEnd = start + frameBytes;
                    return restore(records, start, (int) frameBytes)
                            ? new Frame(start, start + frameBytes, frameMemory)
                            : null;
                }
                records.position(records.position() + recordBytes);
                start += frameBytes;
            }
        } catch (BufferUnderflowException
                | IndexOutOfBoundsException
                | IllegalArgumentException _) {
            return null; // a length exceeds its buffer, or a stream name is invalid
        }
    }

    /** After a failed {@link #decode}, returns the next offset at which decoding may succeed. */
    public long corruptionEndOffset() {
        return corruptEnd;
    }

    private boolean restore(ByteBuffer record, long fileOffset, int frameBytes) throws IOException {
        if (frame.capacity() < frameBytes) {
            text = CompressedLayout.allocateBuffer(frameBytes + frameBytes / 2);
            frame = CompressedLayout.allocateBuffer(text.capacity());
            frameMemory = MemorySegment.ofArray(frame.array());
        }
        int flags = record.get();
        if (!getText(record, flags)) {
            return false;
        }
        getHeader(record, flags, fileOffset);
        int end = FrameLayout.HEADER_LENGTH;
        for (int i = frame.getInt(FrameLayout.EVENT_COUNT_OFFSET); i > 0; i--) {
            end = getEvent(record, flags, end);
        }
        if ((flags & CompressedLayout.SIMPLE) != 0) {
            frame.putInt(FrameLayout.LENGTH_OFFSET, end);
        }
        int length = frame.getInt(FrameLayout.LENGTH_OFFSET);
        if (end + text.remaining() > length || FrameLayout.align(length) != frameBytes) {
            return false;
        }
        Arrays.fill(frame.array(), end, frameBytes, (byte) 0);
        text.get(frame.array(), end, text.remaining());
        seed.putLong(Long.BYTES, fileOffset);
        frame.putInt(FrameLayout.BODY_CHECKSUM_OFFSET, checksum(FrameLayout.HEADER_LENGTH, length));
        return frame.getInt(FrameLayout.HEADER_CHECKSUM_OFFSET)
                == checksum(FrameLayout.BODY_CHECKSUM_OFFSET, FrameLayout.HEADER_LENGTH);
    }

    private boolean getText(ByteBuffer record, int flags) throws IOException {
        int length = (int) getVarint(record);
        int start = Objects.checkFromIndexSize(record.position(), length, record.limit());
        record.position(start + length);
        if ((flags & CompressedLayout.ZSTD) == 0) {
            System.arraycopy(record.array(), start, text.array(), 0, length);
        } else {
            length = zstd.decompress(record.array(), start, length, text.array());
        }
        text.clear().limit(Math.max(0, length));
        return length >= 0;
    }

    private void getHeader(ByteBuffer record, int flags, long fileOffset) {
        if ((flags & CompressedLayout.KEY_MASK) == CompressedLayout.NO_IDS) {
            Arrays.fill(frame.array(), 0, FrameLayout.HEADER_LENGTH, (byte) 0);
        }
        boolean isSimple = (flags & CompressedLayout.SIMPLE) != 0;
        frame.putInt(FrameLayout.HEADER_CHECKSUM_OFFSET, record.getInt())
                .putInt(FrameLayout.MAGIC_OFFSET, FrameLayout.MAGIC)
                .putShort(
                        FrameLayout.KIND_OFFSET,
                        (short) (isSimple ? CompressedLayout.EVENTS_KIND : getVarint(record)))
                .putInt(FrameLayout.EVENT_COUNT_OFFSET, isSimple ? 1 : (int) getVarint(record))
                .putInt(FrameLayout.LENGTH_OFFSET, isSimple ? 0 : (int) getVarint(record))
                .putShort(FrameLayout.PARTITION_ID_OFFSET, (short) getVarint(record))
                .putLong(FrameLayout.LOG_INDEX_OFFSET, getVarint(record))
                .putLong(FrameLayout.TERM_OFFSET, getVarint(record));
        long sequence = frame.getLong(FrameLayout.LOG_INDEX_OFFSET) + getSigned(record);
        frame.putLong(FrameLayout.FIRST_SEQUENCE_OFFSET, sequence)
                .putLong(FrameLayout.DURABLE_END_OFFSET, fileOffset - getSigned(record))
                .putLong(FrameLayout.WATERMARK_OFFSET, sequence - getSigned(record));
        if ((flags & CompressedLayout.KEY_MASK) != CompressedLayout.NO_IDS) {
            frame.putLong(FrameLayout.CHAIN_OFFSET, record.getLong()); // includes the salt
            record.get(
                    frame.array(), FrameLayout.TRANSACTION_ID_OFFSET, CompressedLayout.UUID_BYTES);
        }
        if ((flags & CompressedLayout.KEY_MASK) == CompressedLayout.KEY_STORED) {
            record.get(
                    frame.array(), FrameLayout.PARTITION_KEY_OFFSET, CompressedLayout.UUID_BYTES);
        }
    }

    /** Restores the event at an index of the frame, and returns the index of the event's end. */
    private int getEvent(ByteBuffer record, int flags, int event) {
        frame.putLong(event + EventLayout.STREAM_VERSION_OFFSET, getVarint(record));
        long millis = baseMillis + getSigned(record);
        frame.putLong(
                        event + EventLayout.TIMESTAMP_OFFSET,
                        millis * CompressedLayout.NANOS_PER_MILLI + getVarint(record))
                .putInt(event + EventLayout.PAYLOAD_LENGTH_OFFSET, (int) getVarint(record))
                .putInt(event + EventLayout.METADATA_LENGTH_OFFSET, (int) getVarint(record))
                .putShort(event + EventLayout.STREAM_ID_LENGTH_OFFSET, record.getShort());
        long eventFlags = (flags & CompressedLayout.SIMPLE) == 0 ? getVarint(record) : 0;
        frame.putShort(event + EventLayout.FLAGS_OFFSET, (short) eventFlags);
        int textBytes = CompressedLayout.textBytes(frame, event);
        text.get(frame.array(), event + EventLayout.FIXED_LENGTH, textBytes);
        if (event == FrameLayout.HEADER_LENGTH
                && (flags & CompressedLayout.KEY_MASK) != CompressedLayout.KEY_STORED) {
            deriveKey(
                    (flags & CompressedLayout.KEY_MASK) == CompressedLayout.KEY_OF_TAG
                            ? PartitionKeyRule.TAG
                            : PartitionKeyRule.NAME);
        }
        if ((flags & CompressedLayout.SHORT_IDS) == 0) {
            record.get(frame.array(), event, CompressedLayout.UUID_BYTES);
        } else {
            long time = (millis + getSigned(record)) << CompressedLayout.ID_TIME_SHIFT;
            long random = record.getLong();
            frame.putLong(
                            event,
                            time
                                    | CompressedLayout.ID_VERSION
                                    | (random >>> CompressedLayout.ID_LOW_RANDOM_BITS))
                    .putLong(
                            event + Long.BYTES,
                            CompressedLayout.idPrefix(frame)
                                    | (random & CompressedLayout.ID_LOW_RANDOM));
        }
        return event + EventLayout.FIXED_LENGTH + textBytes;
    }

    private void deriveKey(PartitionKeyRule rule) {
        byte[] name = CompressedLayout.firstStreamName(frame);
        if (lastStream == null || !Arrays.equals(lastStream.utf8(), name)) {
            lastStream = StreamId.ofUtf8(name);
        }
        PartitionKey key = rule.keyOf(lastStream);
        frame.putLong(FrameLayout.PARTITION_KEY_OFFSET, key.mostSignificantBits())
                .putLong(FrameLayout.PARTITION_KEY_OFFSET + Long.BYTES, key.leastSignificantBits());
    }

    private int checksum(int start, int end) {
        crc.reset();
        crc.update(seed.array());
        crc.update(frame.array(), start, end - start);
        return (int) crc.getValue();
    }
}
