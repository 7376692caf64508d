package io.sierra.storage.testing;

import io.sierra.protocol.event.NewEvent;
import io.sierra.protocol.id.EventId;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.storage.erase.Tombstone;
import io.sierra.storage.read.EventView;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.zip.CRC32;

/** An immutable copy of an event for assertions. A long payload is replaced by a digest. */
public record StoredEvent(
        EventId id,
        PartitionKey partitionKey,
        int partitionId,
        long partitionSequence,
        String streamId,
        long streamVersion,
        long timestampNanos,
        String name,
        String metadata,
        String payload) {

    /** Rounds the time down to milliseconds, which is all that the reply to an append predicts. */
    public StoredEvent {
        timestampNanos -= timestampNanos % 1_000_000;
    }

    public static StoredEvent of(EventView view) {
        ByteBuffer streamId = ByteBuffer.allocate(view.streamIdLengthBytes());
        view.copyStreamId(streamId);
        ByteBuffer name = ByteBuffer.allocate(view.nameLengthBytes());
        view.copyName(name);
        ByteBuffer metadata = ByteBuffer.allocate(view.metadataLengthBytes());
        view.copyMetadata(metadata);
        ByteBuffer payload = ByteBuffer.allocate(view.payloadLengthBytes());
        view.copyPayload(payload);
        return new StoredEvent(
                new EventId(view.eventIdMostSignificantBits(), view.eventIdLeastSignificantBits()),
                new PartitionKey(
                        view.partitionKeyMostSignificantBits(),
                        view.partitionKeyLeastSignificantBits()),
                view.partitionId(),
                view.partitionSequence(),
                text(streamId.array()),
                view.streamVersion(),
                view.timestampNanos(),
                text(name.array()),
                text(metadata.array()),
                digest(payload.array()));
    }

    /** Returns true if this event has the new event's content, ignoring the id. */
    public boolean hasContentOf(NewEvent event) {
        return equals(
                of(
                        event,
                        id,
                        partitionKey,
                        partitionId,
                        partitionSequence,
                        streamVersion,
                        timestampNanos));
    }

    /** Returns a new event as it must be stored at the given position. */
    public static StoredEvent of(
            NewEvent event,
            EventId id,
            PartitionKey partitionKey,
            int partitionId,
            long partitionSequence,
            long streamVersion,
            long timestampNanos) {
        return new StoredEvent(
                id,
                partitionKey,
                partitionId,
                partitionSequence,
                event.streamId().toString(),
                streamVersion,
                timestampNanos,
                text(event.name()),
                text(event.metadata()),
                digest(event.payload()));
    }

    /** Returns a copy with only the id and the position. */
    public StoredEvent withoutContent() {
        return new StoredEvent(
                id,
                partitionKey,
                partitionId,
                partitionSequence,
                streamId,
                streamVersion,
                timestampNanos,
                "",
                "",
                "");
    }

    /** Returns the event as readers see it after an erasure. */
    public StoredEvent erased() {
        return new StoredEvent(
                id,
                partitionKey,
                partitionId,
                partitionSequence,
                streamId,
                streamVersion,
                timestampNanos,
                Tombstone.ERASED_NAME,
                "",
                "");
    }

    public boolean isErased() {
        return name.equals(Tombstone.ERASED_NAME);
    }

    StoredEvent withId(EventId otherId) {
        return new StoredEvent(
                otherId,
                partitionKey,
                partitionId,
                partitionSequence,
                streamId,
                streamVersion,
                timestampNanos,
                name,
                metadata,
                payload);
    }

    /** Returns a short text that identifies the payload. */
    public static String digest(byte[] payload) {
        if (payload.length <= 32) {
            return text(payload);
        }
        CRC32 checksum = new CRC32();
        checksum.update(payload);
        return payload.length + " bytes " + HexFormat.of().toHexDigits((int) checksum.getValue());
    }

    private static String text(byte[] utf8) {
        return new String(utf8, StandardCharsets.UTF_8);
    }
}
