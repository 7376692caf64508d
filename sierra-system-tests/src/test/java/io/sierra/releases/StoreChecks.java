package io.sierra.releases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;

/** Checks that a server has the events, deadlines and users of an archive, and can add to them. */
final class StoreChecks {
    private final JsonConnection server;
    private final Expected expected;

    StoreChecks(JsonConnection server, Expected expected) {
        this.server = server;
        this.expected = expected;
    }

    /** Reads the events by partition, by stream and by id, which use different indexes. */
    void checkEvents() throws Exception {
        assertThat(withoutFiredDeadlines(Queries.events(server))).isEqualTo(expected.events());
        for (String stream : expected.versions().keySet()) {
            assertThat(withoutFiredDeadlines(Queries.eventsOfStream(server, stream)))
                    .isEqualTo(expected.events().stream().filter(e -> isOf(stream, e)).toList());
        }
        for (JsonNode event : expected.events()) {
            assertThat(server.call("EGET", event.get("event_id").asText())).isEqualTo(event);
        }
    }

    /** Each deadline fires once if it is due by now, and is otherwise still pending. */
    void checkDeadlines() throws Exception {
        for (JsonNode deadline : expected.deadlines()) {
            String stream = deadline.get("stream_id").asText();
            if (deadline.get("due").asLong() > System.currentTimeMillis()) {
                assertThat(server.call("ELATERS", "PREFIX", stream).get("deadlines"))
                        .containsExactly(deadline);
            } else {
                checkFired(deadline);
            }
        }
    }

    void checkRetentionPolicy() throws Exception {
        JsonNode policy = server.call("ERETAIN").get(0);
        assertThat(policy.get("pattern").asText()).isEqualTo(Workload.RETENTION_PATTERN);
        assertThat(policy.get("count").asLong()).isEqualTo(2);
    }

    static void checkUser(InetSocketAddress address) throws Exception {
        try (JsonConnection user = new JsonConnection(address)) {
            assertThatThrownBy(() -> user.call("AUTH", Workload.USER, "wrong"))
                    .hasMessageStartingWith("WRONGPASS");
            user.call("AUTH", Workload.USER, Workload.PASSWORD);
            assertThat(Queries.eventsOfStream(user, "order-1")).isNotEmpty();
            assertThatThrownBy(() -> Queries.eventsOfStream(user, "customer-2"))
                    .hasMessageStartingWith("NOPERM");
            assertThatThrownBy(() -> user.call("EAPPEND", "order-1", "Forbidden"))
                    .hasMessageStartingWith("NOPERM");
        }
    }

    /** Appends to each stream that has no deadline, expecting the version in the archive. */
    void checkAppends() throws Exception {
        for (Map.Entry<String, Long> entry : expected.versions().entrySet()) {
            String stream = entry.getKey();
            if (expected.deadlines().stream().noneMatch(deadline -> isOf(stream, deadline))) {
                JsonNode appended =
                        server.call("EAPPEND", stream, "New", "EXPECTED_VERSION", entry.getValue());
                assertThat(appended.get("stream_version").asLong()).isEqualTo(entry.getValue() + 1);
            }
        }
    }

    /** Uses features that a cluster enables on first use. */
    void checkNewFeatures() throws Exception {
        server.callOnceEnabled("ELATER", "+1ms", "stream-without-events", "Due");
        Await.until(
                "a new deadline has fired",
                () -> Queries.eventsOfStream(server, "stream-without-events").size() == 1);

        server.callOnceEnabled("EERASE", "order-0", 0, 0);
        assertThat(Queries.eventsOfStream(server, "order-0").getFirst().get("payload").asText())
                .isEmpty();

        server.callOnceEnabled("ETRIM", "order-1", "KEEP", 1, "FORCE");
        assertThat(Queries.eventsOfStream(server, "order-1")).hasSize(1);

        server.callOnceEnabled("EAPPEND", "new-" + "x".repeat(200), "New");
        server.callOnceEnabled("EGROUP", "new", "MAXDELIVERIES", 3, "BACKOFF", 10);
    }

    private void checkFired(JsonNode deadline) throws Exception {
        String stream = deadline.get("stream_id").asText();
        Await.until(
                "the deadline of " + stream + " has fired",
                () -> Queries.eventsOfStream(server, stream).size() > 1);
        List<JsonNode> events = Queries.eventsOfStream(server, stream);
        assertThat(events).hasSize(2);
        for (String field : List.of("event_id", "event_name", "payload")) {
            assertThat(events.getLast().get(field)).isEqualTo(deadline.get(field));
        }
    }

    private List<JsonNode> withoutFiredDeadlines(List<JsonNode> events) {
        List<JsonNode> ids = expected.deadlines().stream().map(d -> d.get("event_id")).toList();
        return events.stream().filter(event -> !ids.contains(event.get("event_id"))).toList();
    }

    private static boolean isOf(String stream, JsonNode eventOrDeadline) {
        return eventOrDeadline.get("stream_id").asText().equals(stream);
    }
}
