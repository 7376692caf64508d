package io.sierra.storage.read;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * A cursor over the events of one stream in the read cache ({@link CachedEvents}). Each event is
 * stored as a fixed header followed by its name, metadata and payload.
 */
final class CachedEventView implements EventView {
    private static final int EVENT_ID = 0;
    private static final int TRANSACTION_ID = 16;
    private static final int SEQUENCE = 32;
    private static final int TIMESTAMP = 40;
    private static final int NAME_LENGTH = 48;
    private static final int METADATA_LENGTH = 52;
    private static final int PAYLOAD_LENGTH = 56;
    private static final int HEADER_BYTES = 60;

    private static final VarHandle LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());
    private static final VarHandle INT =
            MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.nativeOrder());

    private final CachedEvents events;
    private final byte[] data;
    private int offset;
    private long version;

    /** Creates a cursor at the first event. */
    CachedEventView(CachedEvents events) {
        this.events = events;
        this.data = events.data();
        this.version = events.firstVersion();
    }

    /** Returns the number of bytes that {@link #write} needs for an event. */
    static long lengthOf(EventView event) {
        return (long) HEADER_BYTES
                + event.nameLengthBytes()
                + event.metadataLengthBytes()
                + event.payloadLengthBytes();
    }

    static void write(EventView event, byte[] data, int offset) {
        LONG.set(data, offset + EVENT_ID, event.eventIdMostSignificantBits());
        LONG.set(data, offset + EVENT_ID + Long.BYTES, event.eventIdLeastSignificantBits());
        LONG.set(data, offset + TRANSACTION_ID, event.transactionIdMostSignificantBits());
        LONG.set(
                data,
                offset + TRANSACTION_ID + Long.BYTES,
                event.transactionIdLeastSignificantBits());
        LONG.set(data, offset + SEQUENCE, event.partitionSequence());
        LONG.set(data, offset + TIMESTAMP, event.timestampNanos());
        INT.set(data, offset + NAME_LENGTH, event.nameLengthBytes());
        INT.set(data, offset + METADATA_LENGTH, event.metadataLengthBytes());
        INT.set(data, offset + PAYLOAD_LENGTH, event.payloadLengthBytes());
        int metadataOffset = offset + HEADER_BYTES + event.nameLengthBytes();
        event.copyName(data, offset + HEADER_BYTES);
        event.copyMetadata(data, metadataOffset);
        event.copyPayload(data, metadataOffset + event.metadataLengthBytes());
    }

    /** Returns false if the cursor has passed the last event. */
    boolean hasEvent() {
        return offset < events.lengthBytes();
    }

    void advance() {
        offset = payloadOffset() + payloadLengthBytes();
        version++;
    }

    private int metadataOffset() {
        return offset + HEADER_BYTES + nameLengthBytes();
    }

    private int payloadOffset() {
        return metadataOffset() + metadataLengthBytes();
    }

    @Override
    public long eventIdMostSignificantBits() {
        return (long) LONG.get(data, offset + EVENT_ID);
    }

    @Override
    public long eventIdLeastSignificantBits() {
        return (long) LONG.get(data, offset + EVENT_ID + Long.BYTES);
    }

    @Override
    public long transactionIdMostSignificantBits() {
        return (long) LONG.get(data, offset + TRANSACTION_ID);
    }

    @Override
    public long transactionIdLeastSignificantBits() {
        return (long) LONG.get(data, offset + TRANSACTION_ID + Long.BYTES);
    }

    @Override
    public long partitionSequence() {
        return (long) LONG.get(data, offset + SEQUENCE);
    }

    @Override
    public long timestampNanos() {
        return (long) LONG.get(data, offset + TIMESTAMP);
    }

    @Override
    public long partitionKeyMostSignificantBits() {
        return events.partitionKey().mostSignificantBits();
    }

    @Override
    public long partitionKeyLeastSignificantBits() {
        return events.partitionKey().leastSignificantBits();
    }

    @Override
    public int partitionId() {
        return events.partitionId();
    }

    @Override
    public long streamVersion() {
        return version;
    }

    @Override
    public int streamIdLengthBytes() {
        return events.streamId().length;
    }

    @Override
    public int nameLengthBytes() {
        return (int) INT.get(data, offset + NAME_LENGTH);
    }

    @Override
    public int metadataLengthBytes() {
        return (int) INT.get(data, offset + METADATA_LENGTH);
    }

    @Override
    public int payloadLengthBytes() {
        return (int) INT.get(data, offset + PAYLOAD_LENGTH);
    }

    @Override
    public void copyStreamId(ByteBuffer target) {
        target.put(events.streamId(), 0, streamIdLengthBytes());
    }

    @Override
    public void copyStreamId(byte[] target, int targetOffset) {
        System.arraycopy(events.streamId(), 0, target, targetOffset, streamIdLengthBytes());
    }

    @Override
    public void copyName(ByteBuffer target) {
        target.put(data, offset + HEADER_BYTES, nameLengthBytes());
    }

    @Override
    public void copyName(byte[] target, int targetOffset) {
        System.arraycopy(data, offset + HEADER_BYTES, target, targetOffset, nameLengthBytes());
    }

    @Override
    public void copyMetadata(ByteBuffer target) {
        target.put(data, metadataOffset(), metadataLengthBytes());
    }

    @Override
    public void copyMetadata(byte[] target, int targetOffset) {
        System.arraycopy(data, metadataOffset(), target, targetOffset, metadataLengthBytes());
    }

    @Override
    public void copyPayload(ByteBuffer target) {
        target.put(data, payloadOffset(), payloadLengthBytes());
    }

    @Override
    public void copyPayload(byte[] target, int targetOffset) {
        System.arraycopy(data, payloadOffset(), target, targetOffset, payloadLengthBytes());
    }
}
