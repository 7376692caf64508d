package io.sierra.tools.format;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.sierra.tools.JsonPayloads;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;

/**
 * The metadata that an export adds to an erasure tombstone, such as {@code
 * {"event_ids":{"3":"…","4":"…"}}}. It has the id of each erased event by version, followed by the
 * stream's next event, which shows whether another store has the same versions.
 */
public final class TombstoneEventIds {
    private static final String FIELD = "event_ids";

    private TombstoneEventIds() {}

    public static byte[] write(Map<Long, UUID> idsByVersion) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator json = JsonPayloads.FACTORY.createGenerator(bytes)) {
            json.writeStartObject();
            json.writeObjectFieldStart(FIELD);
            for (Map.Entry<Long, UUID> event : idsByVersion.entrySet()) {
                json.writeStringField(event.getKey().toString(), event.getValue().toString());
            }
            json.writeEndObject();
            json.writeEndObject();
        }
        return bytes.toByteArray();
    }

    /** Returns the ids by version. Releases before 0.11.0 exported no metadata, and so no ids. */
    public static Map<Long, UUID> read(byte[] metadata) throws BadLineException {
        Map<Long, UUID> ids = new LinkedHashMap<>();
        try (JsonParser json = JsonPayloads.FACTORY.createParser(metadata)) {
            if (json.nextToken() == JsonToken.START_OBJECT
                    && FIELD.equals(json.nextFieldName())
                    && json.nextToken() == JsonToken.START_OBJECT) {
                for (String version; (version = json.nextFieldName()) != null; ) {
                    ids.put(
                            Long.valueOf(version),
                            UUID.fromString(String.valueOf(json.nextTextValue())));
                }
            }
        } catch (IOException | IllegalArgumentException e) {
            throw new BadLineException(FIELD + " in the metadata must map versions to UUIDs", e);
        }
        return ids;
    }
}
