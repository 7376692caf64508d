package io.sierra.storage.erase;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.sierra.protocol.id.PartitionKey;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Encodes and parses the JSON payload of a tombstone, which names the stream or stream prefix and
 * the range of events to delete.
 */
public final class TombstonePayload {
    static final String STREAM = "stream";
    static final String KEY = "partition_key";
    static final String FIRST_VERSION = "first_version";
    static final String LAST_VERSION = "last_version";
    static final String FIRST_SEQUENCE = "first_sequence";
    static final String LAST_SEQUENCE = "last_sequence";
    private static final String FROM_VERSION = "from_version";
    private static final String END_SEQUENCE = "end_sequence";
    private static final String ALL = "all";
    private static final String SNAPSHOTS_END = "snapshots_end";
    private static final String PREFIX = "prefix";
    private static final String EXCEPT = "except";
    private static final String USER = "user";
    private static final String DELIVER = "deliver";

    private static final JsonFactory JSON = new JsonFactory();

    private final Map<String, String> values = new HashMap<>();
    private final List<String> except = new ArrayList<>();

    private TombstonePayload() {}

    /**
     * Encodes a tombstone's payload, which excludes its number, segment and time.
     *
     * @param key the stream's partition key; ignored for a prefix tombstone
     * @param user the requesting user; null if the server has no named users
     */
    public static byte[] encode(Tombstone tombstone, PartitionKey key, @Nullable String user) {
        return encode(tombstone, key, user, TrimTombstoneMetadata.NONE);
    }

    /** Encodes a tombstone's payload, including the optional fields of a trim. */
    public static byte[] encode(
            Tombstone tombstone,
            PartitionKey key,
            @Nullable String user,
            TrimTombstoneMetadata details) {
        return encode(tombstone, key, user, details, /* fromVersion= */ -1, /* endSequence= */ -1);
    }

    /**
     * Encodes an erasure that also covers the trimmed events from {@code fromVersion} on.
     *
     * @param endSequence the end of the partition if the erasure has no last version, otherwise -1
     */
    public static byte[] encodeErasure(
            Tombstone tombstone,
            PartitionKey key,
            @Nullable String user,
            long fromVersion,
            long endSequence) {
        return encode(
                tombstone,
                key,
                user,
                TrimTombstoneMetadata.NONE,
                tombstone.firstVersion() == 0 ? -1 : fromVersion,
                endSequence);
    }

    /** Returns an encoded trim with the mark of {@link Tombstone#isDeliverable}. */
    static byte[] withDeliveryMark(byte[] payload) {
        String fields = new String(payload, 0, payload.length - 1, StandardCharsets.UTF_8);
        return (fields + ",\"" + DELIVER + "\":true}").getBytes(StandardCharsets.UTF_8);
    }

    /**
     * Like {@link #extendToRequestedRange}, but an erasure without a last version also covers lost
     * events.
     */
    public static Tombstone extendToLostEvents(Tombstone erasure, byte[] payload)
            throws IOException {
        TombstonePayload fields = read(payload);
        return fields.values.containsKey(END_SEQUENCE)
                ? widened(
                        erasure,
                        Math.max(0, parseFromVersion(payload)),
                        Long.MAX_VALUE,
                        fields.number(END_SEQUENCE) - 1)
                : extendToRequestedRange(erasure, payload);
    }

    /**
     * Returns the first version that an erasure requested, or -1 if its payload does not record it.
     */
    public static long parseFromVersion(byte[] payload) throws IOException {
        TombstonePayload fields = read(payload);
        return fields.values.containsKey(FROM_VERSION)
                ? fields.number(FROM_VERSION)
                : fields.number(FIRST_VERSION) == 0 ? 0 : -1;
    }

    /** Extends an erasure to the trimmed events that its payload requested. */
    public static Tombstone extendToRequestedRange(Tombstone erasure, byte[] payload)
            throws IOException {
        long from = erasure.expiry() == null ? parseFromVersion(payload) : -1;
        return from < 0 || from >= erasure.firstVersion()
                ? erasure
                : widened(erasure, from, erasure.lastVersion(), erasure.lastSequence());
    }

    private static Tombstone widened(
            Tombstone erasure, long from, long lastVersion, long lastSequence) {
        return new Tombstone(
                erasure.partitionId(),
                erasure.number(),
                erasure.segmentNumber(),
                erasure.timeNanos(),
                erasure.streamId(),
                from,
                lastVersion,
                /* firstSequence= */ 0,
                lastSequence,
                /* expiry= */ null);
    }

    private static byte[] encode(
            Tombstone tombstone,
            PartitionKey key,
            @Nullable String user,
            TrimTombstoneMetadata details,
            long fromVersion,
            long endSequence) {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        try (JsonGenerator json = JSON.createGenerator(text)) {
            json.writeStartObject();
            if (tombstone.expiry() instanceof Expiry.Prefix(String prefix, List<String> others)) {
                json.writeStringField(PREFIX, prefix);
                json.writeFieldName(EXCEPT);
                json.writeArray(others.toArray(String[]::new), 0, others.size());
            } else {
                json.writeStringField(STREAM, tombstone.streamId().toString());
                json.writeStringField(KEY, key.toString());
                json.writeNumberField(FIRST_VERSION, tombstone.firstVersion());
                json.writeNumberField(LAST_VERSION, tombstone.lastVersion());
            }
            json.writeNumberField(FIRST_SEQUENCE, tombstone.firstSequence());
            json.writeNumberField(LAST_SEQUENCE, tombstone.lastSequence());
            if (tombstone.expiry() instanceof Expiry.Trim(boolean isAll, long snapshotsEnd)) {
                json.writeBooleanField(ALL, isAll);
                if (snapshotsEnd > 0) {
                    json.writeNumberField(SNAPSHOTS_END, snapshotsEnd);
                }
            }
            if (fromVersion >= 0) {
                json.writeNumberField(FROM_VERSION, fromVersion);
            }
            if (endSequence >= 0) {
                json.writeNumberField(END_SEQUENCE, endSequence);
            }
            details.write(json);
            if (user != null) {
                json.writeStringField(USER, user);
            }
            json.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e); // cannot happen for an in-memory stream
        }
        return text.toByteArray();
    }

    static TombstonePayload read(byte[] payload) throws IOException {
        TombstonePayload fields = new TombstonePayload();
        try (JsonParser json = JSON.createParser(new String(payload, StandardCharsets.UTF_8))) {
            if (json.nextToken() != JsonToken.START_OBJECT) {
                throw new IOException("the payload is not a JSON object");
            }
            while (json.nextToken() == JsonToken.FIELD_NAME) {
                String name = json.currentName();
                if (json.nextToken() == JsonToken.START_ARRAY && name.equals(EXCEPT)) {
                    while (json.nextToken() == JsonToken.VALUE_STRING) {
                        fields.except.add(json.getText());
                    }
                }
                fields.values.put(name, json.getText());
                json.skipChildren();
            }
        }
        return fields;
    }

    String text(String name) {
        return String.valueOf(values.get(name));
    }

    long number(String name) {
        return Long.parseLong(text(name));
    }

    boolean isDeliverable() {
        return Boolean.parseBoolean(values.get(DELIVER));
    }

    /** Returns the tombstone's expiry, or null if the tombstone erases events instead. */
    @Nullable Expiry expiry() {
        if (values.containsKey(PREFIX)) {
            return new Expiry.Prefix(text(PREFIX), except);
        }
        long snapshotsEnd = values.containsKey(SNAPSHOTS_END) ? number(SNAPSHOTS_END) : 0;
        return values.containsKey(ALL)
                ? new Expiry.Trim(Boolean.parseBoolean(text(ALL)), snapshotsEnd)
                : null;
    }
}
