package io.sierra.releases;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;

/** Reads the state of a store with commands that all releases answer alike. */
final class Queries {
    private Queries() {}

    /** Returns the name by which the archives refer to an event, such as {@code order-1@0}. */
    static String nameOf(JsonNode event) {
        return event.get("stream_id").asText() + "@" + event.get("stream_version").asLong();
    }

    /**
     * Returns the events by partition and sequence. Omits the system streams, whose old records the
     * server removes over time.
     */
    static List<JsonNode> events(JsonConnection server) throws Exception {
        List<JsonNode> events = new ArrayList<>();
        for (int partition = 0; partition < Deployment.PARTITIONS; partition++) {
            events.addAll(scan(server, "EPSCAN", partition, "partition_sequence"));
        }
        events.removeIf(event -> event.get("stream_id").asText().startsWith("$"));
        return events;
    }

    static List<JsonNode> eventsOfStream(JsonConnection server, String stream) throws Exception {
        return scan(server, "ESCAN", stream, "stream_version");
    }

    /** Returns the first event of each stream that waits for an operator. */
    static List<String> parkedEvents(JsonConnection server, String group) throws Exception {
        return server.call("ESUBS", "GROUPS")
                .valueStream()
                .filter(listed -> listed.get("group").asText().equals(group))
                .flatMap(listed -> listed.path("set_aside").valueStream())
                .filter(failure -> !failure.has("next_attempt"))
                .map(Queries::nameOf)
                .toList();
    }

    /** Returns the id, the consumer and the delivery count of each pending entry. */
    static List<String> pendingEntries(JsonConnection server, String stream, String group)
            throws Exception {
        return server.call("XPENDING", stream, group, "-", "+", 100)
                .valueStream()
                .map(entry -> entry.get(0).asText() + " " + entry.get(1) + " " + entry.get(3))
                .toList();
    }

    private static List<JsonNode> scan(
            JsonConnection server, String command, Object source, String position)
            throws Exception {
        List<JsonNode> events = new ArrayList<>();
        JsonNode page;
        do {
            long start = events.isEmpty() ? 0 : events.getLast().get(position).asLong() + 1;
            page = server.call(command, source, start, "+");
            page.get("events").forEach(events::add);
        } while (page.get("has_more").asBoolean());
        return events;
    }
}
