package io.sierra.storage.read;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Tombstone;
import org.jspecify.annotations.Nullable;

/** Copies single fields of an event. Each call allocates, so hot paths reuse a buffer instead. */
public final class EventFieldCopier {
    private EventFieldCopier() {}

    public static StreamId streamIdOf(EventView event) {
        return StreamId.ofUtf8(streamIdBytesOf(event));
    }

    public static byte[] streamIdBytesOf(EventView event) {
        byte[] streamId = new byte[event.streamIdLengthBytes()];
        event.copyStreamId(streamId, 0);
        return streamId;
    }

    public static PartitionKey partitionKeyOf(EventView event) {
        return new PartitionKey(
                event.partitionKeyMostSignificantBits(), event.partitionKeyLeastSignificantBits());
    }

    /** Returns the name that clients see, unlike {@link EventView#storedName}. */
    public static byte[] nameOf(EventView event) {
        byte[] name = new byte[event.nameLengthBytes()];
        event.copyName(name, 0);
        return name;
    }

    public static byte[] metadataOf(EventView event) {
        byte[] metadata = new byte[event.metadataLengthBytes()];
        event.copyMetadata(metadata, 0);
        return metadata;
    }

    public static byte[] payloadOf(EventView event) {
        byte[] payload = new byte[event.payloadLengthBytes()];
        event.copyPayload(payload, 0);
        return payload;
    }

    /** Parses an event of {@link Tombstone#STREAM}; returns null if its payload is invalid. */
    public static @Nullable Tombstone tombstoneOf(EventView event) {
        return Tombstone.parse(
                event.partitionId(),
                event.streamVersion(),
                /* segmentNumber= */ 0,
                event.timestampNanos(),
                payloadOf(event));
    }
}
