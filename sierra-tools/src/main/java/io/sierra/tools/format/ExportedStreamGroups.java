package io.sierra.tools.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.id.RedisGroupStateStreams;
import java.io.IOException;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * All Redis Streams groups of one stream, as the payload of a {@code Groups} line of the system
 * stream {@code $pending-<stream>}. No store has such an event: {@code export} composes the line.
 */
public record ExportedStreamGroups(@JsonProperty(required = true) List<Group> groups) {
    private static final String EVENT_NAME = "Groups";

    /**
     * A group, and the last entry before those that are pending or were not delivered.
     *
     * @param afterId the entry's id in a copy that numbers the remaining entries from 0; {@code 0}
     *     if there is no such entry
     * @param afterEventId null if there is no such entry
     */
    public record Group(
            @JsonProperty(required = true) String name,
            @JsonProperty(value = "after_id", required = true) String afterId,
            @JsonProperty("after_event_id") @Nullable UUID afterEventId) {}

    /** Loads Jackson's data binding, which is slow, only for a store with groups. */
    private static final class Json {
        static final JsonMapper MAPPER =
                JsonMapper.builder()
                        .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                        .build();
    }

    public static boolean isIn(EventLine line) {
        return hasNames(line.stream(), line.name()) && line.streamVersion() < 0;
    }

    static boolean hasNames(String stream, String eventName) {
        return stream.startsWith(RedisGroupStateStreams.PREFIX) && eventName.equals(EVENT_NAME);
    }

    /** Returns the id of the stream whose groups a line lists. */
    public static String streamOf(EventLine line) {
        return line.stream().substring(RedisGroupStateStreams.PREFIX.length());
    }

    public static ExportedStreamGroups of(EventLine line) throws IOException {
        return Json.MAPPER.readValue(line.payload(), ExportedStreamGroups.class);
    }

    /** Returns the line in UTF-8, with its line feed. */
    public byte[] lineOf(String stream, PartitionKey key) throws IOException {
        var line = Json.MAPPER.createObjectNode();
        line.put("stream", RedisGroupStateStreams.PREFIX + stream).put("name", EVENT_NAME);
        line.putPOJO("payload", this);
        line.put(
                "event_id", UUID.nameUUIDFromBytes(Json.MAPPER.writeValueAsBytes(line)).toString());
        line.put("partition_key", key.toString());
        return (Json.MAPPER.writeValueAsString(line) + "\n").getBytes(UTF_8);
    }
}
