package io.sierra.cluster.remote;

import io.sierra.storage.read.EventView;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** A test event whose id and stream version are derived from its position. */
record FakeEvent(int partitionId, long partitionSequence, String streamId, String payload)
        implements EventView {
    static final long TIMESTAMP = 1_000_000_007;
    static final String NAME = "Created";

    static String describe(EventView event) {
        byte[] streamId = new byte[event.streamIdLengthBytes()];
        event.copyStreamId(streamId, 0);
        byte[] payload = new byte[event.payloadLengthBytes()];
        event.copyPayload(payload, 0);
        return "%d/%d %s %s"
                .formatted(
                        event.partitionId(),
                        event.partitionSequence(),
                        new String(streamId, StandardCharsets.UTF_8),
                        new String(payload, StandardCharsets.UTF_8));
    }

    private static void put(String text, ByteBuffer target) {
        target.put(text.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public long eventIdMostSignificantBits() {
        return partitionId;
    }

    @Override
    public long eventIdLeastSignificantBits() {
        return partitionSequence;
    }

    @Override
    public long partitionKeyMostSignificantBits() {
        return 3;
    }

    @Override
    public long partitionKeyLeastSignificantBits() {
        return 4;
    }

    @Override
    public long transactionIdMostSignificantBits() {
        return 5;
    }

    @Override
    public long transactionIdLeastSignificantBits() {
        return 6;
    }

    @Override
    public long streamVersion() {
        return partitionSequence;
    }

    @Override
    public long timestampNanos() {
        return TIMESTAMP;
    }

    @Override
    public int streamIdLengthBytes() {
        return streamId.getBytes(StandardCharsets.UTF_8).length;
    }

    @Override
    public int nameLengthBytes() {
        return NAME.length();
    }

    @Override
    public int metadataLengthBytes() {
        return 0;
    }

    @Override
    public int payloadLengthBytes() {
        return payload.getBytes(StandardCharsets.UTF_8).length;
    }

    @Override
    public void copyStreamId(ByteBuffer target) {
        put(streamId, target);
    }

    @Override
    public void copyName(ByteBuffer target) {
        put(NAME, target);
    }

    @Override
    public void copyMetadata(ByteBuffer target) {}

    @Override
    public void copyPayload(ByteBuffer target) {
        put(payload, target);
    }
}
