package io.sierra.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.internal.codec.MetadataJsonCodec;
import io.sierra.client.resp.RespValue;
import io.sierra.client.resp.StoredEvent;
import io.sierra.protocol.consumer.EventHash;
import io.sierra.protocol.id.SystemStreamKind;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * An event read from the store's feed ({@code EFEED}), with the fields that the Kafka connector
 * publishes.
 */
record FeedEvent(
        String id,
        String transactionId,
        int partition,
        long sequence,
        long version,
        long timestampMillis,
        String stream,
        String name,
        byte[] metadata,
        byte[] payload,
        String partitionKey) {

    /** The server's names for the components, in the same order. */
    static final List<String> FIELDS =
            List.of(
                    "event_id",
                    "transaction_id",
                    "partition_id",
                    "partition_sequence",
                    "stream_version",
                    "timestamp",
                    "stream_id",
                    "event_name",
                    "metadata",
                    "payload",
                    "partition_key");

    static FeedEvent parse(List<RespValue> values) throws IOException {
        return new FeedEvent(
                values.get(0).toString(),
                values.get(1).toString(),
                Math.toIntExact(values.get(2).asNumber()),
                values.get(3).asNumber(),
                values.get(4).asNumber(),
                values.get(5).asNumber(),
                values.get(6).toString(),
                values.get(7).toString(),
                bytesOf(values.get(8)),
                bytesOf(values.get(9)),
                values.get(10).toString());
    }

    /** The contents of an erased event are null in the reply. */
    private static byte[] bytesOf(RespValue value) {
        return value instanceof RespValue.Text text ? text.bytes() : new byte[0];
    }

    /** Also returns true for the empty event that an import stores in place of an erased event. */
    boolean isErased() {
        return name.equals(StoredEvent.ERASED_NAME) && payload.length == 0;
    }

    /** Returns null for an application's event. */
    @Nullable SystemStreamKind systemKind() {
        return SystemStreamKind.ofEvent(stream, name, metadata, isErased());
    }

    /** Parses the payload of a tombstone or receipt. */
    Map<String, String> payloadFields() {
        return MetadataJsonCodec.read(new String(payload, UTF_8));
    }

    int hash() {
        UUID uuid = UUID.fromString(id);
        return EventHash.of(
                uuid.getMostSignificantBits(), uuid.getLeastSignificantBits(), timestampMillis);
    }
}
