package io.sierra.storage.io;

import static io.sierra.storage.io.Varints.putSigned;
import static io.sierra.storage.io.Varints.putVarint;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import java.nio.ByteBuffer;

/**
 * Encodes a valid frame as a <i>record</i>, its form in a compressed segment file. A frame is
 * passed as a little-endian buffer that starts at the frame and may omit trailing zeros. Not
 * thread-safe.
 */
public final class CompressedFrameEncoder implements AutoCloseable {
    private final long baseMillis;
    private final ZstdBlockCompressor zstd;
    private final ByteBuffer text =
            CompressedLayout.allocateBuffer(CompressedLayout.MAX_FRAME_BYTES);
    private final ByteBuffer record =
            CompressedLayout.allocateBuffer(CompressedLayout.MAX_RECORD_BYTES);

    /** Creates an encoder that stores event times relative to {@code baseMillis}. */
    public CompressedFrameEncoder(long baseMillis, byte[] dictionary) {
        this.baseMillis = baseMillis;
        this.zstd = new ZstdBlockCompressor(dictionary);
    }

    /** Fills a buffer with the names, metadata and payloads of a frame, or else with its body. */
    static ByteBuffer textOf(ByteBuffer frame, ByteBuffer target) {
        target.clear();
        int event = FrameLayout.HEADER_LENGTH;
        for (int i = frame.getInt(FrameLayout.EVENT_COUNT_OFFSET); i > 0; i--) {
            copy(
                    frame,
                    event + EventLayout.FIXED_LENGTH,
                    CompressedLayout.textBytes(frame, event),
                    target);
            event = endOf(frame, event);
        }
        int end = frame.limit();
        while (end > event && frame.get(end - 1) == 0) {
            end--;
        }
        copy(frame, event, end - event, target);
        return target.flip();
    }

    /** Appends the record of a frame of at most {@link CompressedLayout#MAX_FRAME_BYTES}. */
    public void encode(ByteBuffer frame, long fileOffset, ByteBuffer target) {
        int count = frame.getInt(FrameLayout.EVENT_COUNT_OFFSET);
        textOf(frame, text);
        // Startup reads checkpoints, which therefore must not need the dictionary.
        ByteBuffer block = count == 0 ? null : zstd.compress(text);
        ByteBuffer storedText = block == null ? text : block;
        int flags =
                keyFlags(frame, count)
                        | (isSimple(frame, count) ? CompressedLayout.SIMPLE : 0)
                        | (hasShortIds(frame, count) ? CompressedLayout.SHORT_IDS : 0)
                        | (block == null ? 0 : CompressedLayout.ZSTD);
        record.clear().put((byte) flags);
        putVarint(record, storedText.remaining());
        record.put(storedText);
        putHeader(frame, fileOffset, flags);
        for (int i = 0, event = FrameLayout.HEADER_LENGTH;
                i < count;
                i++, event = endOf(frame, event)) {
            putEvent(frame, event, flags);
        }
        putVarint(
                target,
                Math.ceilDiv(frame.getInt(FrameLayout.LENGTH_OFFSET), FrameLayout.ALIGNMENT_BYTES));
        putVarint(target, record.position());
        target.put(record.flip());
    }

    private static int keyFlags(ByteBuffer frame, int count) {
        long high = frame.getLong(FrameLayout.PARTITION_KEY_OFFSET);
        long low = frame.getLong(FrameLayout.PARTITION_KEY_OFFSET + Long.BYTES);
        if (count == 0) {
            long others =
                    frame.getLong(FrameLayout.CHAIN_OFFSET)
                            | frame.getLong(FrameLayout.TRANSACTION_ID_OFFSET)
                            | frame.getLong(FrameLayout.TRANSACTION_ID_OFFSET + Long.BYTES);
            return (high | low | others) == 0
                    ? CompressedLayout.NO_IDS
                    : CompressedLayout.KEY_STORED;
        }
        byte[] name = CompressedLayout.firstStreamName(frame);
        if (StreamId.problemWith(name) != null) {
            return CompressedLayout.KEY_STORED;
        }
        StreamId stream = StreamId.ofUtf8(name);
        PartitionKey key = new PartitionKey(high, low);
        if (key.equals(PartitionKeyRule.NAME.keyOf(stream))) {
            return CompressedLayout.KEY_OF_NAME;
        }
        return key.equals(PartitionKeyRule.TAG.keyOf(stream))
                ? CompressedLayout.KEY_OF_TAG
                : CompressedLayout.KEY_STORED;
    }

    private static boolean isSimple(ByteBuffer frame, int count) {
        return count == 1
                && frame.getShort(FrameLayout.KIND_OFFSET) == CompressedLayout.EVENTS_KIND
                && frame.getShort(FrameLayout.HEADER_LENGTH + EventLayout.FLAGS_OFFSET) == 0
                && frame.getInt(FrameLayout.LENGTH_OFFSET)
                        == endOf(frame, FrameLayout.HEADER_LENGTH);
    }

    private static boolean hasShortIds(ByteBuffer frame, int count) {
        for (int i = 0, event = FrameLayout.HEADER_LENGTH;
                i < count;
                i++, event = endOf(frame, event)) {
            if ((frame.getLong(event) & CompressedLayout.ID_VERSION_MASK)
                            != CompressedLayout.ID_VERSION
                    || (frame.getLong(event + Long.BYTES) & ~CompressedLayout.ID_LOW_RANDOM)
                            != CompressedLayout.idPrefix(frame)) {
                return false;
            }
        }
        return true;
    }

    private void putHeader(ByteBuffer frame, long fileOffset, int flags) {
        record.putInt(frame.getInt(FrameLayout.HEADER_CHECKSUM_OFFSET));
        if ((flags & CompressedLayout.SIMPLE) == 0) {
            putVarint(record, frame.getChar(FrameLayout.KIND_OFFSET));
            putVarint(record, frame.getInt(FrameLayout.EVENT_COUNT_OFFSET));
            putVarint(record, frame.getInt(FrameLayout.LENGTH_OFFSET));
        }
        long logIndex = frame.getLong(FrameLayout.LOG_INDEX_OFFSET);
        long sequence = frame.getLong(FrameLayout.FIRST_SEQUENCE_OFFSET);
        putVarint(record, frame.getChar(FrameLayout.PARTITION_ID_OFFSET));
        putVarint(record, logIndex);
        putVarint(record, frame.getLong(FrameLayout.TERM_OFFSET));
        putSigned(record, sequence - logIndex);
        putSigned(record, fileOffset - frame.getLong(FrameLayout.DURABLE_END_OFFSET));
        putSigned(record, sequence - frame.getLong(FrameLayout.WATERMARK_OFFSET));
        if ((flags & CompressedLayout.KEY_MASK) != CompressedLayout.NO_IDS) {
            record.putLong(frame.getLong(FrameLayout.CHAIN_OFFSET)); // includes the salt
            copy(frame, FrameLayout.TRANSACTION_ID_OFFSET, CompressedLayout.UUID_BYTES, record);
        }
        if ((flags & CompressedLayout.KEY_MASK) == CompressedLayout.KEY_STORED) {
            copy(frame, FrameLayout.PARTITION_KEY_OFFSET, CompressedLayout.UUID_BYTES, record);
        }
    }

    private void putEvent(ByteBuffer frame, int event, int flags) {
        long nanos = frame.getLong(event + EventLayout.TIMESTAMP_OFFSET);
        long millis = Math.floorDiv(nanos, CompressedLayout.NANOS_PER_MILLI);
        putVarint(record, frame.getLong(event + EventLayout.STREAM_VERSION_OFFSET));
        putSigned(record, millis - baseMillis);
        putVarint(record, Math.floorMod(nanos, CompressedLayout.NANOS_PER_MILLI));
        putVarint(record, frame.getInt(event + EventLayout.PAYLOAD_LENGTH_OFFSET));
        putVarint(record, frame.getInt(event + EventLayout.METADATA_LENGTH_OFFSET));
        record.putShort(frame.getShort(event + EventLayout.STREAM_ID_LENGTH_OFFSET)); // both names
        if ((flags & CompressedLayout.SIMPLE) == 0) {
            putVarint(record, frame.getChar(event + EventLayout.FLAGS_OFFSET));
        }
        long high = frame.getLong(event);
        long low = frame.getLong(event + Long.BYTES);
        if ((flags & CompressedLayout.SHORT_IDS) == 0) {
            record.putLong(high).putLong(low);
        } else {
            putSigned(record, (high >>> CompressedLayout.ID_TIME_SHIFT) - millis);
            record.putLong(
                    ((high & CompressedLayout.ID_HIGH_RANDOM)
                                    << CompressedLayout.ID_LOW_RANDOM_BITS)
                            | (low & CompressedLayout.ID_LOW_RANDOM));
        }
    }

    private static int endOf(ByteBuffer frame, int event) {
        return event + EventLayout.FIXED_LENGTH + CompressedLayout.textBytes(frame, event);
    }

    private static void copy(ByteBuffer frame, int offset, int lengthBytes, ByteBuffer target) {
        target.put(target.position(), frame, offset, lengthBytes)
                .position(target.position() + lengthBytes);
    }

    @Override
    public void close() {
        zstd.close();
    }
}
