package io.sierra.server.commands.feed;

import io.sierra.storage.read.EventView;
import java.nio.ByteBuffer;

/**
 * A copy of an event that is not erased, which saves reading and verifying its frame again.
 *
 * @param bytes the stream id, name, metadata and payload
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record EventCopy(
        long eventIdMostSignificantBits,
        long eventIdLeastSignificantBits,
        long partitionKeyMostSignificantBits,
        long partitionKeyLeastSignificantBits,
        int partitionId,
        long transactionIdMostSignificantBits,
        long transactionIdLeastSignificantBits,
        long partitionSequence,
        long streamVersion,
        long timestampNanos,
        int streamIdLengthBytes,
        int nameLengthBytes,
        int metadataLengthBytes,
        int payloadLengthBytes,
        byte[] bytes)
        implements EventView {
    static EventCopy of(EventView event) {
        int nameOffset = event.streamIdLengthBytes();
        int metadataOffset = nameOffset + event.nameLengthBytes();
        int payloadOffset = metadataOffset + event.metadataLengthBytes();
        byte[] bytes = new byte[payloadOffset + event.payloadLengthBytes()];
        event.copyStreamId(bytes, 0);
        event.copyName(bytes, nameOffset);
        event.copyMetadata(bytes, metadataOffset);
        event.copyPayload(bytes, payloadOffset);
        return new EventCopy(
                event.eventIdMostSignificantBits(),
                event.eventIdLeastSignificantBits(),
                event.partitionKeyMostSignificantBits(),
                event.partitionKeyLeastSignificantBits(),
                event.partitionId(),
                event.transactionIdMostSignificantBits(),
                event.transactionIdLeastSignificantBits(),
                event.partitionSequence(),
                event.streamVersion(),
                event.timestampNanos(),
                event.streamIdLengthBytes(),
                event.nameLengthBytes(),
                event.metadataLengthBytes(),
                event.payloadLengthBytes(),
                bytes);
    }

    @Override
    public void copyStreamId(ByteBuffer target) {
        target.put(bytes, 0, streamIdLengthBytes);
    }

    @Override
    public void copyStreamId(byte[] target, int offset) {
        System.arraycopy(bytes, 0, target, offset, streamIdLengthBytes);
    }

    @Override
    public void copyName(ByteBuffer target) {
        target.put(bytes, streamIdLengthBytes, nameLengthBytes);
    }

    @Override
    public void copyName(byte[] target, int offset) {
        System.arraycopy(bytes, streamIdLengthBytes, target, offset, nameLengthBytes);
    }

    @Override
    public void copyMetadata(ByteBuffer target) {
        target.put(bytes, streamIdLengthBytes + nameLengthBytes, metadataLengthBytes);
    }

    @Override
    public void copyMetadata(byte[] target, int offset) {
        System.arraycopy(
                bytes, streamIdLengthBytes + nameLengthBytes, target, offset, metadataLengthBytes);
    }

    @Override
    public void copyPayload(ByteBuffer target) {
        target.put(bytes, bytes.length - payloadLengthBytes, payloadLengthBytes);
    }

    @Override
    public void copyPayload(byte[] target, int offset) {
        System.arraycopy(
                bytes, bytes.length - payloadLengthBytes, target, offset, payloadLengthBytes);
    }
}
