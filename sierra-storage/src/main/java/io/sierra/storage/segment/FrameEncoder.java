package io.sierra.storage.segment;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.storage.io.EventLayout;
import io.sierra.storage.io.FrameLayout;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.BitSet;
import java.util.Collection;
import java.util.List;

/**
 * Encodes frames into a little-endian buffer. Not thread-safe.
 *
 * <p>Each header is assembled in an array and copied in one call. Field-by-field writes to a direct
 * buffer take the JIT compiler ten times as long, which delays the first appends after startup.
 */
public final class FrameEncoder {
    private static final byte[] ZEROS = new byte[4096];

    private static final VarHandle SHORT = fieldOf(short[].class);
    private static final VarHandle INT = fieldOf(int[].class);
    private static final VarHandle LONG = fieldOf(long[].class);

    /** A frame length that extends beyond the end of any file. */
    private static final int UNKNOWN_LENGTH = Integer.MAX_VALUE - 7;

    private final SegmentChecksum checksum = new SegmentChecksum();
    private final byte[] header = new byte[FrameLayout.HEADER_LENGTH];
    private final byte[] eventHeader = new byte[EventLayout.FIXED_LENGTH];

    private static VarHandle fieldOf(Class<?> type) {
        return MethodHandles.byteArrayViewVarHandle(type, ByteOrder.LITTLE_ENDIAN);
    }

    /** Returns the size, including alignment padding, of a frame with these events. */
    public static long lengthOf(List<NewEvent> events) {
        long length = FrameLayout.HEADER_LENGTH;
        for (NewEvent event : events) {
            length +=
                    EventLayout.FIXED_LENGTH
                            + event.streamId().lengthBytes()
                            + event.name().length
                            + (long) event.metadata().length
                            + event.payload().length;
        }
        return FrameLayout.align(length);
    }

    public static long lengthOfEmptyFrame() {
        return FrameLayout.align(FrameLayout.HEADER_LENGTH);
    }

    public static long lengthOfCheckpoint(int partitions) {
        return FrameLayout.align(
                FrameLayout.HEADER_LENGTH + SegmentCheckpoint.lengthBytes(partitions));
    }

    /**
     * Encodes a transaction at the buffer's position, and advances past the frame and its padding.
     * The arrays are parallel to {@code events}.
     *
     * @return the entry's digest, which the partition's next entry stores as its chain
     */
    public int encodeEvents(
            ByteBuffer buffer,
            FrameStamp stamp,
            LogEntry entry,
            List<NewEvent> events,
            EventId[] ids,
            long[] streamVersions,
            long[] timestampsNanos) {
        return encodeEvents(
                buffer, stamp, entry, events, ids, streamVersions, timestampsNanos, new BitSet(0));
    }

    /**
     * Encodes a copied transaction, flagging the events that were erased in the source.
     *
     * @param erased indexes of the erased events, which have neither metadata nor payload
     */
    public int encodeEvents(
            ByteBuffer buffer,
            FrameStamp stamp,
            LogEntry entry,
            List<NewEvent> events,
            EventId[] ids,
            long[] streamVersions,
            long[] timestampsNanos,
            BitSet erased) {
        int start = buffer.position();
        buffer.position(start + FrameLayout.HEADER_LENGTH);
        for (int i = 0; i < ids.length; i++) {
            SHORT.set(
                    eventHeader,
                    EventLayout.FLAGS_OFFSET,
                    erased.get(i) ? EventLayout.ERASED : (short) 0);
            putEvent(buffer, events.get(i), ids[i], streamVersions[i], timestampsNanos[i]);
        }
        return finish(buffer, start, stamp, entry);
    }

    /** Encodes an entry without events, and returns its digest for the next entry's chain. */
    public int encodeControlEntry(
            ByteBuffer buffer, FrameStamp stamp, LogEntry entry, byte[] body) {
        int start = buffer.position();
        buffer.position(start + FrameLayout.HEADER_LENGTH).put(body);
        return finish(buffer, start, stamp, entry);
    }

    /** Returns the size, including alignment padding, of a frame with this body length. */
    public static long lengthOfEntry(int bodyLengthBytes) {
        return FrameLayout.align(FrameLayout.HEADER_LENGTH + (long) bodyLengthBytes);
    }

    public void encodeReplicaStates(
            ByteBuffer buffer, FrameStamp stamp, Collection<ReplicaState> states) {
        int start = buffer.position();
        buffer.position(start + FrameLayout.HEADER_LENGTH);
        ReplicaState.encode(buffer, states);
        finish(buffer, start, stamp, LogEntry.none(FrameKind.REPLICAS));
    }

    public static long lengthOfReplicaStates(Collection<ReplicaState> states) {
        return lengthOfEntry(ReplicaState.lengthBytes(states));
    }

    /** Encodes a frame that only records how far the segment is durable. */
    public void encodeDurableEndMarker(ByteBuffer buffer, FrameStamp stamp) {
        int start = buffer.position();
        buffer.position(start + FrameLayout.HEADER_LENGTH);
        finish(buffer, start, stamp, LogEntry.none(FrameKind.DURABLE_END));
    }

    /** Encodes the checkpoint frame that starts a segment. */
    public void encodeCheckpoint(
            ByteBuffer buffer, FrameStamp stamp, Collection<SegmentCheckpoint.Position> positions) {
        encodeCheckpoint(buffer, stamp, positions, /* carriedBytes= */ 0, /* lengthBytes= */ 0);
    }

    /**
     * Encodes a checkpoint frame that replaces another one or precedes carried entries.
     *
     * @param carriedBytes see {@link SegmentCheckpoint}
     * @param lengthBytes minimum length of the frame, which is padded with zeros
     */
    public void encodeCheckpoint(
            ByteBuffer buffer,
            FrameStamp stamp,
            Collection<SegmentCheckpoint.Position> positions,
            long carriedBytes,
            int lengthBytes) {
        int start = buffer.position();
        buffer.position(start + FrameLayout.HEADER_LENGTH);
        SegmentCheckpoint.encode(buffer, positions);
        putZeros(buffer, start + lengthBytes);
        finish(buffer, start, stamp, LogEntry.checkpoint(carriedBytes));
    }

    /**
     * Encodes a marker for lost or expired entries, zero-padded to {@code lengthBytes}.
     *
     * @param kind {@link FrameKind#LOST} or {@link FrameKind#GONE}
     */
    public void encodeGapMarker(
            FrameKind kind,
            ByteBuffer buffer,
            FrameStamp stamp,
            LostEntries entries,
            int lengthBytes) {
        int start = buffer.position();
        buffer.position(start + FrameLayout.HEADER_LENGTH);
        entries.encodeBody(buffer);
        putZeros(buffer, start + lengthBytes);
        finish(buffer, start, stamp, entries.entry(kind));
    }

    /** Encodes a filler frame that occupies exactly {@code lengthBytes}. */
    public void encodeFiller(ByteBuffer buffer, FrameStamp stamp, int lengthBytes) {
        int start = buffer.position();
        buffer.position(start + FrameLayout.HEADER_LENGTH);
        putZeros(buffer, start + lengthBytes);
        finish(buffer, start, stamp, LogEntry.none(FrameKind.FILLER));
    }

    /**
     * Encodes the header of a filler that is longer than any file. Readers see it as truncated,
     * which marks the rest of the log as unknown.
     */
    public void encodeUnknownEndMarker(ByteBuffer buffer, FrameStamp stamp) {
        int start = buffer.position();
        buffer.position(start + FrameLayout.HEADER_LENGTH);
        putFields(UNKNOWN_LENGTH, stamp, LogEntry.none(FrameKind.FILLER));
        INT.set(header, FrameLayout.BODY_CHECKSUM_OFFSET, 0);
        putHeader(buffer, start, stamp);
    }

    /** Updates the stamp and checksums of the frame at {@code start} for a new location. */
    public void updateStampAndChecksums(ByteBuffer buffer, int start, FrameStamp stamp) {
        buffer.get(start, header);
        LONG.set(header, FrameLayout.DURABLE_END_OFFSET, stamp.durableEnd());
        LONG.set(header, FrameLayout.WATERMARK_OFFSET, stamp.watermark());
        int length = (int) INT.get(header, FrameLayout.LENGTH_OFFSET);
        putBodyChecksum(buffer, start, length, stamp);
        putHeader(buffer, start, stamp);
    }

    static void putZeros(ByteBuffer buffer, int end) {
        while (buffer.position() < end) {
            buffer.put(ZEROS, 0, Math.min(ZEROS.length, end - buffer.position()));
        }
    }

    private void putEvent(
            ByteBuffer buffer,
            NewEvent event,
            EventId id,
            long streamVersion,
            long timestampNanos) {
        byte[] fields = eventHeader;
        LONG.set(fields, EventLayout.EVENT_ID_OFFSET, id.mostSignificantBits());
        LONG.set(fields, EventLayout.EVENT_ID_OFFSET + Long.BYTES, id.leastSignificantBits());
        LONG.set(fields, EventLayout.STREAM_VERSION_OFFSET, streamVersion);
        LONG.set(fields, EventLayout.TIMESTAMP_OFFSET, timestampNanos);
        INT.set(fields, EventLayout.PAYLOAD_LENGTH_OFFSET, event.payload().length);
        INT.set(fields, EventLayout.METADATA_LENGTH_OFFSET, event.metadata().length);
        fields[EventLayout.STREAM_ID_LENGTH_OFFSET] = (byte) event.streamId().lengthBytes();
        fields[EventLayout.NAME_LENGTH_OFFSET] = (byte) event.name().length;
        buffer.put(fields)
                .put(event.streamId().utf8())
                .put(event.name())
                .put(event.metadata())
                .put(event.payload());
    }

    private int finish(ByteBuffer buffer, int start, FrameStamp stamp, LogEntry entry) {
        int length = buffer.position() - start;
        putFields(length, stamp, entry);
        putBodyChecksum(buffer, start, length, stamp);
        putHeader(buffer, start, stamp);
        for (long i = length; i < FrameLayout.align(length); i++) {
            buffer.put((byte) 0);
        }
        return digest(buffer, start, length);
    }

    /** Fills in all header fields except the checksums. */
    private void putFields(int length, FrameStamp stamp, LogEntry entry) {
        byte[] fields = header;
        INT.set(fields, FrameLayout.MAGIC_OFFSET, FrameLayout.MAGIC);
        INT.set(fields, FrameLayout.LENGTH_OFFSET, length);
        SHORT.set(fields, FrameLayout.KIND_OFFSET, (short) entry.kind().code());
        SHORT.set(fields, FrameLayout.PARTITION_ID_OFFSET, (short) entry.partitionId());
        INT.set(fields, FrameLayout.EVENT_COUNT_OFFSET, entry.eventCount());
        LONG.set(fields, FrameLayout.LOG_INDEX_OFFSET, entry.logIndex());
        LONG.set(fields, FrameLayout.TERM_OFFSET, entry.term());
        LONG.set(fields, FrameLayout.FIRST_SEQUENCE_OFFSET, entry.firstSequence());
        INT.set(fields, FrameLayout.CHAIN_OFFSET, entry.chain());
        INT.set(fields, FrameLayout.SALT_OFFSET, entry.salt());
        LONG.set(fields, FrameLayout.DURABLE_END_OFFSET, stamp.durableEnd());
        LONG.set(fields, FrameLayout.WATERMARK_OFFSET, stamp.watermark());
        int transactionId = FrameLayout.TRANSACTION_ID_OFFSET;
        LONG.set(fields, transactionId, entry.transactionIdMostSignificantBits());
        LONG.set(fields, transactionId + Long.BYTES, entry.transactionIdLeastSignificantBits());
        int partitionKey = FrameLayout.PARTITION_KEY_OFFSET;
        LONG.set(fields, partitionKey, entry.partitionKey().mostSignificantBits());
        LONG.set(fields, partitionKey + Long.BYTES, entry.partitionKey().leastSignificantBits());
    }

    private void putBodyChecksum(ByteBuffer buffer, int start, int length, FrameStamp stamp) {
        int bodyLength = length - FrameLayout.HEADER_LENGTH;
        int bodyChecksum =
                checksum.startAt(stamp.segment(), stamp.fileOffset())
                        .add(buffer, start + FrameLayout.HEADER_LENGTH, bodyLength)
                        .value();
        INT.set(header, FrameLayout.BODY_CHECKSUM_OFFSET, bodyChecksum);
    }

    private void putHeader(ByteBuffer buffer, int start, FrameStamp stamp) {
        int first = FrameLayout.BODY_CHECKSUM_OFFSET;
        int headerChecksum =
                checksum.startAt(stamp.segment(), stamp.fileOffset())
                        .add(header, first, FrameLayout.HEADER_LENGTH - first)
                        .value();
        INT.set(header, FrameLayout.HEADER_CHECKSUM_OFFSET, headerChecksum);
        buffer.put(start, header);
    }

    private int digest(ByteBuffer buffer, int start, int length) {
        int first = FrameLayout.LENGTH_OFFSET;
        int second = FrameLayout.TRANSACTION_ID_OFFSET;
        int body = FrameLayout.HEADER_LENGTH;
        return checksum.startUnseeded()
                .add(header, first, FrameLayout.DURABLE_END_OFFSET - first)
                .add(header, second, body - second)
                .add(buffer, start + body, length - body)
                .value();
    }
}
