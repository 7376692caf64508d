package io.sierra.tools.format;

import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.PartitionKeyRule;
import io.sierra.protocol.id.StreamId;
import io.sierra.storage.erase.Tombstone;
import io.sierra.tools.remote.StreamRef;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * One event in a JSON Lines file.
 *
 * @param streamId the same stream, which caches its hash for all steps of an import
 * @param partitionKey null for the stream's default key
 * @param eventId null if the line has no id
 * @param timestampMillis Unix time, or null to let the server assign it
 * @param payload the bytes to store, possibly empty
 * @param metadata the bytes to store, possibly empty
 * @param streamVersion the version in the source store, or -1 if absent
 * @param partitionId the partition in the source store, or -1 if absent
 * @param partitionSequence the sequence in the source store, or -1 if absent
 * @param afterEventId null unless the line is a pending deadline. It is then the id of the stream's
 *     last event, and the timestamp is the due time
 */
public record EventLine(
        String stream,
        StreamId streamId,
        String name,
        @Nullable UUID eventId,
        @Nullable UUID partitionKey,
        @Nullable Long timestampMillis,
        byte[] payload,
        byte[] metadata,
        long streamVersion,
        int partitionId,
        long partitionSequence,
        @Nullable UUID afterEventId) {
    public StreamRef streamRef() {
        return new StreamRef(stream(), partitionKey);
    }

    /** Equals {@link StreamRef#hash}. */
    public long streamHash() {
        return StreamRef.hash(streamId, partitionKey);
    }

    public PartitionKey keyBy(PartitionKeyRule rule) {
        return partitionKey == null ? rule.keyOf(streamId) : PartitionKey.of(partitionKey);
    }

    /** Returns true if export or dump wrote the line. */
    public boolean isExported() {
        return partitionSequence >= 0;
    }

    public boolean isDeadline() {
        return afterEventId != null;
    }

    /** Returns true if the event was erased before the export. */
    public boolean isErased() {
        return name.equals(Tombstone.ERASED_NAME);
    }

    /** Returns true if the line has a stream version and {@code version} differs from it. */
    public boolean isRenumberedAs(long version) {
        return streamVersion >= 0 && version >= 0 && version != streamVersion;
    }

    /** Returns the fields in which a stored event differs. Erased contents are not compared. */
    public List<String> differencesFrom(RespValue.Dictionary stored) throws IOException {
        boolean isStoredErased = stored.entries().containsKey(EventLineReader.ERASED);
        List<String> fields = new ArrayList<>();
        if (!name.equals(stored.text(isStoredErased && !isErased() ? "erased" : "event_name"))) {
            fields.add("name");
        }
        if (timestampMillis != null && timestampMillis != stored.number("timestamp")) {
            fields.add("timestamp");
        }
        if (!isStoredErased && !Arrays.equals(payload, stored.bytes("payload"))) {
            fields.add("payload");
        }
        if (!isStoredErased && !Arrays.equals(metadata, stored.bytes("metadata"))) {
            fields.add("metadata");
        }
        return fields;
    }

    /** Returns the command that reads the event with this line's id. */
    public List<Object> lookup() {
        return List.of("EGET", String.valueOf(eventId));
    }

    /** Returns a command that reads as much of the stream's next event as a comparison needs. */
    public List<Object> scanFrom(long version) {
        return scanFrom(version, 1);
    }

    public List<Object> scanFrom(long version, int count) {
        int previewBytes = Math.max(payload.length, metadata.length) + 1;
        return streamRef().command("ESCAN", version, "+", "COUNT", count, "PREVIEW", previewBytes);
    }

    /** Returns this event as an export would write it after erasure. */
    public EventLine erased() {
        return with(Tombstone.ERASED_NAME, new byte[0], new byte[0]);
    }

    EventLine withMetadata(byte[] newMetadata) {
        return with(name, payload, newMetadata);
    }

    private EventLine with(String newName, byte[] newPayload, byte[] newMetadata) {
        return new EventLine(
                stream,
                streamId,
                newName,
                eventId,
                partitionKey,
                timestampMillis,
                newPayload,
                newMetadata,
                streamVersion,
                partitionId,
                partitionSequence,
                afterEventId);
    }

    public EventLine with(@Nullable UUID newEventId, @Nullable UUID newPartitionKey) {
        return new EventLine(
                stream,
                streamId,
                name,
                newEventId,
                newPartitionKey,
                timestampMillis,
                payload,
                metadata,
                streamVersion,
                partitionId,
                partitionSequence,
                afterEventId);
    }

    /** Returns a new event with this stream and name, but without id, timestamp or version. */
    public EventLine withContents(byte[] newPayload, byte[] newMetadata) {
        return new EventLine(
                stream,
                streamId,
                name,
                /* eventId= */ null,
                partitionKey,
                /* timestampMillis= */ null,
                newPayload,
                newMetadata,
                /* streamVersion= */ -1,
                partitionId,
                partitionSequence,
                afterEventId);
    }
}
