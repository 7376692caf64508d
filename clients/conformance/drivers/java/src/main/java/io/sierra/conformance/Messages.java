package io.sierra.conformance;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.sierra.client.EventName;
import io.sierra.client.Metadata;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/** Converts between the JSON of requests and replies, and the client's types. */
final class Messages {
    static final ObjectMapper JSON = new ObjectMapper();

    private Messages() {}

    static List<String> texts(JsonNode array) {
        return array.valueStream().map(JsonNode::asText).toList();
    }

    static Class<? extends Event> classOf(String name) {
        for (Class<?> type : Event.class.getPermittedSubclasses()) {
            if (nameOf(type).equals(name)) {
                return type.asSubclass(Event.class);
            }
        }
        throw new IllegalArgumentException("the driver has no class for the event " + name);
    }

    /** Ignores {@code eventVersion}, because each class has one version. */
    static Event eventOf(JsonNode fields) {
        return JSON.convertValue(fields.get("data"), classOf(fields.get("name").asText()));
    }

    static RawEvent rawEventOf(JsonNode fields) {
        byte[] payload = HexFormat.of().parseHex(fields.get("hex").asText());
        return new RawEvent(fields.get("name").asText(), payload);
    }

    static Metadata metadataOf(JsonNode fields) {
        Metadata metadata = Metadata.NONE;
        for (Map.Entry<String, JsonNode> entry : fields.path("metadata").properties()) {
            metadata = metadata.with(entry.getKey(), entry.getValue().asText());
        }
        return metadata;
    }

    static ObjectNode describe(Recorded<Event> recorded) {
        Map<String, String> metadata = recorded.metadata().entries();
        return envelopeOf(recorded, nameOf(recorded.event().getClass()))
                .putPOJO("data", recorded.event())
                .putPOJO("metadata", metadata)
                .put("eventVersion", Integer.parseInt(metadata.getOrDefault("event_version", "1")));
    }

    static ObjectNode describeRaw(Recorded<RawEvent> recorded) {
        return envelopeOf(recorded, recorded.event().name())
                .put("hex", HexFormat.of().formatHex(recorded.event().payload()));
    }

    private static ObjectNode envelopeOf(Recorded<?> recorded, String name) {
        return JSON.createObjectNode()
                .put("stream", recorded.stream())
                .put("version", recorded.version())
                .put("name", name);
    }

    private static String nameOf(Class<?> type) {
        return type.getAnnotation(EventName.class).value();
    }
}
