package io.sierra.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.Base64;
import java.util.Map;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.source.SourceRecord;

/**
 * The Kafka record that the connector publishes for an event. It has no timestamp, because Kafka's
 * retention would otherwise delete old events.
 */
final class EventRecord extends SourceRecord {
    /** An upper bound for Kafka's framing, the header names, and the headers of bounded length. */
    private static final int FRAMING_BYTES = 450;

    /** An estimate of the objects that the task, Connect and the producer keep for a record. */
    private static final int OBJECT_BYTES = 1_500;

    private final long sizeBytes;
    private final String stream;
    private final long version;

    EventRecord(FeedEvent event, Map<String, ?> offset, String topic, String key) {
        super(
                StoredOffset.keyOf(event.partition()),
                offset,
                topic,
                Schema.STRING_SCHEMA,
                key,
                Schema.BYTES_SCHEMA,
                event.payload());
        headers()
                .addString("sierra.event_id", event.id())
                .addString("sierra.event_name", event.name())
                .addLong("sierra.stream_version", event.version())
                .addString("sierra.partition_key", event.partitionKey())
                .addString("sierra.transaction_id", event.transactionId())
                .addLong("sierra.timestamp", event.timestampMillis());
        long metadataBytes = addMetadata(event.metadata());
        sizeBytes =
                metadataBytes
                        + event.payload().length
                        + key.getBytes(UTF_8).length
                        + event.name().getBytes(UTF_8).length
                        + FRAMING_BYTES;
        stream = event.stream();
        version = event.version();
    }

    /** Returns the header's size. Connect's default header converter preserves only text. */
    private int addMetadata(byte[] metadata) {
        if (metadata.length == 0) {
            return 0;
        }
        String text = new String(metadata, UTF_8);
        if (Arrays.equals(text.getBytes(UTF_8), metadata)) {
            headers().addString("sierra.metadata", text);
            return metadata.length;
        }
        String encoded = Base64.getEncoder().encodeToString(metadata);
        headers().addString("sierra.metadata_base64", encoded);
        return encoded.length();
    }

    /** Returns an upper bound for the size in Kafka, before transformations and compression. */
    long sizeBytes() {
        return sizeBytes;
    }

    long heapBytes() {
        return sizeBytes + OBJECT_BYTES;
    }

    /** Identifies the event without its contents, which must stay out of logs. */
    @Override
    public String toString() {
        return "version " + version + " of stream '" + stream + "'";
    }
}
