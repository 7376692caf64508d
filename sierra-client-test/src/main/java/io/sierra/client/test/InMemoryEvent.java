package io.sierra.client.test;

import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.SystemStreamKind;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** An event in the in-memory test store. {@code formerName} is null unless the event is erased. */
record InMemoryEvent(
        UUID id,
        PartitionKey key,
        int partition,
        UUID transaction,
        long sequence,
        long version,
        long timestampMillis,
        String stream,
        String name,
        byte[] metadata,
        byte[] payload,
        @Nullable String formerName) {
    /** Writes the value of each field that the option {@code FIELDS} can select. */
    static final Map<String, BiConsumer<InMemoryEvent, ReplyBuilder>> FIELDS =
            Map.ofEntries(
                    Map.entry("event_id", (event, out) -> out.simple(event.id)),
                    Map.entry("partition_key", (event, out) -> out.simple(event.key)),
                    Map.entry("partition_id", (event, out) -> out.number(event.partition)),
                    Map.entry("transaction_id", (event, out) -> out.simple(event.transaction)),
                    Map.entry("partition_sequence", (event, out) -> out.number(event.sequence)),
                    Map.entry("stream_version", (event, out) -> out.number(event.version)),
                    Map.entry("timestamp", (event, out) -> out.number(event.timestampMillis)),
                    Map.entry("stream_id", (event, out) -> out.bulk(event.stream)),
                    Map.entry("event_name", (event, out) -> out.bulk(event.name)),
                    Map.entry(
                            "metadata",
                            (event, out) -> event.writeUnlessErased(event.metadata, out)),
                    Map.entry(
                            "payload", (event, out) -> event.writeUnlessErased(event.payload, out)),
                    Map.entry("erased", InMemoryEvent::writeFormerName));

    private static final byte[] NOTHING = {};

    /** Returns a copy without payload and metadata. */
    InMemoryEvent erased() {
        return new InMemoryEvent(
                id,
                key,
                partition,
                transaction,
                sequence,
                version,
                timestampMillis,
                stream,
                InMemoryTombstone.ERASED_NAME,
                NOTHING,
                NOTHING,
                originalName());
    }

    String originalName() {
        return formerName == null ? name : formerName;
    }

    /** Returns true if this event holds the checkpoints of a processor. */
    boolean hasCheckpoints() {
        return SystemStreamKind.ofRecord(stream, name) == SystemStreamKind.PROCESSOR;
    }

    /** Returns true if the events match. For an erased event, only stream and name are compared. */
    boolean isSameAs(InMemoryEventStore.NewEvent event) {
        if (formerName != null) {
            return stream.equals(event.stream()) && formerName.equals(event.name());
        }
        return stream.equals(event.stream())
                && name.equals(event.name())
                && Arrays.equals(payload, event.payload())
                && Arrays.equals(metadata, event.metadata());
    }

    void writeTo(ReplyBuilder out) {
        writeTo(out, /* previewBytes= */ -1);
    }

    /** Writes the event, truncating payload and metadata to {@code previewBytes} unless -1. */
    void writeTo(ReplyBuilder out, int previewBytes) {
        boolean isWhole = previewBytes < 0;
        out.map((formerName == null ? 11 : 12) + (isWhole ? 0 : 2));
        out.simple("event_id").simple(id);
        out.simple("partition_key").simple(key);
        out.simple("partition_id").number(partition);
        out.simple("transaction_id").simple(transaction);
        out.simple("partition_sequence").number(sequence);
        out.simple("stream_version").number(version);
        out.simple("timestamp").number(timestampMillis);
        out.simple("stream_id").bulk(stream);
        out.simple("event_name").bulk(name);
        out.simple("metadata").bulk(isWhole ? metadata : beginning(metadata, previewBytes));
        out.simple("payload").bulk(isWhole ? payload : beginning(payload, previewBytes));
        if (!isWhole) {
            out.simple("metadata_bytes").number(metadata.length);
            out.simple("payload_bytes").number(payload.length);
        }
        if (formerName != null) {
            out.simple("erased").bulk(formerName);
        }
    }

    /** Writes the event as an array of the given {@link #FIELDS}. */
    void writeFields(ReplyBuilder out, List<String> fields) {
        out.array(fields.size());
        fields.forEach(field -> Objects.requireNonNull(FIELDS.get(field)).accept(this, out));
    }

    private void writeUnlessErased(byte[] data, ReplyBuilder out) {
        if (formerName == null) {
            out.bulk(data);
        } else {
            out.nothing();
        }
    }

    private void writeFormerName(ReplyBuilder out) {
        if (formerName == null) {
            out.nothing();
        } else {
            out.bulk(formerName);
        }
    }

    private static byte[] beginning(byte[] data, int bytes) {
        return Arrays.copyOf(data, Math.min(data.length, bytes));
    }
}
