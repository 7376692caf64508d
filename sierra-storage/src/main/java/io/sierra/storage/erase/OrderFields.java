package io.sierra.storage.erase;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.storage.internal.TrimDetails;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Fields of an order, which its payload has as a JSON object. */
public final class OrderFields {
    static final String STREAM = "stream";
    static final String KEY = "partition_key";
    static final String FIRST_VERSION = "first_version";
    static final String LAST_VERSION = "last_version";
    static final String FIRST_SEQUENCE = "first_sequence";
    static final String LAST_SEQUENCE = "last_sequence";
    private static final String ALL = "all";
    private static final String SNAPSHOTS_END = "snapshots_end";
    private static final String PREFIX = "prefix";
    private static final String EXCEPT = "except";
    private static final String USER = "user";

    private static final JsonFactory JSON = new JsonFactory();

    private final Map<String, String> values = new HashMap<>();
    private final List<String> except = new ArrayList<>();

    private OrderFields() {}

    /**
     * Payload of an order; number, segment and time are no part of it.
     *
     * @param key of its stream; of no meaning for a prefix
     * @param user who gives it; null if users have no names
     */
    public static byte[] write(Erasure order, PartitionKey key, @Nullable String user) {
        return write(order, key, user, TrimDetails.NONE);
    }

    /** The same with the optional fields of a trim. */
    public static byte[] write(
            Erasure order, PartitionKey key, @Nullable String user, TrimDetails details) {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        try (JsonGenerator json = JSON.createGenerator(text)) {
            json.writeStartObject();
            if (order.expiry() instanceof Expiry.Prefix(String prefix, List<String> others)) {
                json.writeStringField(PREFIX, prefix);
                json.writeFieldName(EXCEPT);
                json.writeArray(others.toArray(String[]::new), 0, others.size());
            } else {
                json.writeStringField(STREAM, order.streamId().toString());
                json.writeStringField(KEY, key.toString());
                json.writeNumberField(FIRST_VERSION, order.firstVersion());
                json.writeNumberField(LAST_VERSION, order.lastVersion());
            }
            json.writeNumberField(FIRST_SEQUENCE, order.firstSequence());
            json.writeNumberField(LAST_SEQUENCE, order.lastSequence());
            if (order.expiry() instanceof Expiry.Trim(boolean isAll, long snapshotsEnd)) {
                json.writeBooleanField(ALL, isAll);
                if (snapshotsEnd > 0) {
                    json.writeNumberField(SNAPSHOTS_END, snapshotsEnd);
                }
            }
            details.write(json);
            if (user != null) {
                json.writeStringField(USER, user);
            }
            json.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e); // nothing is written to a disk
        }
        return text.toByteArray();
    }

    static OrderFields read(byte[] payload) throws IOException {
        OrderFields fields = new OrderFields();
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

    /** Null if they are those of an order to erase. */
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
