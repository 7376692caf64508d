package io.sierra.releases;

import com.fasterxml.jackson.databind.JsonNode;
import io.sierra.releases.Release.Feature;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** Writes the events, users, erasures, trims and deadlines of an archive. */
final class Workload {
    static final String USER = "reader";
    static final String PASSWORD = "reader-secret";
    static final String RETENTION_PATTERN = "meter-*";

    private static final int ORDER_STREAMS = 8;

    /** Fills segments with few events, and adds almost nothing to the size of an archive. */
    private static final String PADDING = "0123456789".repeat(1000);

    private final Release release;
    private final JsonConnection server;

    Workload(Release release, JsonConnection server) {
        this.release = release;
        this.server = server;
    }

    /** Writes the oldest events, which the orders then push into sealed segments. */
    void writeHistory() throws Exception {
        for (String stream : List.of("customer-1", "customer-2", "sensor-1", "cart-1", "meter-1")) {
            append(stream, 3);
        }
        append("tagged-{7}", 1);
        server.call("EAPPEND", "binary-1", "Stored", "PAYLOAD", new byte[] {0, -1, '\r', '\n'});
        server.call("EMAPPEND", UUID.randomUUID(), "debit-1", "Booked", "credit-1", "Booked");
        if (release.has(Feature.LONG_STREAM_IDS)) {
            server.callOnceEnabled("EAPPEND", "long-" + "x".repeat(100), "Stored");
        }
        if (release.has(Feature.USERS)) {
            server.call("ACL", "SETUSER", USER, "on", ">" + PASSWORD, "~order-*", "+@read");
        }
    }

    /** Appends events to each order, and returns their names. */
    List<String> appendOrders(int eventsPerOrder) throws Exception {
        List<String> names = new ArrayList<>();
        for (int i = 0; i < eventsPerOrder * ORDER_STREAMS; i++) {
            String stream = "order-" + i % ORDER_STREAMS;
            JsonNode appended = server.call("EAPPEND", stream, "Changed", "PAYLOAD", i + PADDING);
            names.add(stream + "@" + appended.get("stream_version").asLong());
        }
        return names;
    }

    /** Erases and trims events of the history, and lets a deadline fire. */
    void expireHistory() throws Exception {
        if (release.has(Feature.ERASURES)) {
            server.callOnceEnabled("EERASE", "customer-1", "-", "+");
        }
        if (release.has(Feature.TRIMS)) {
            server.callOnceEnabled("ETRIM", "sensor-1", "KEEP", 2);
            server.call("ETRIM", "cart-1", "ALL");
            append("meter-1", 10);
            server.call("ERETAIN", RETENTION_PATTERN, "EVENTS", 2);
            Await.until(
                    "the policy has trimmed the stream",
                    () -> Queries.eventsOfStream(server, "meter-1").size() == 2);
        }
        if (release.has(Feature.DEADLINES)) {
            setDeadline("bill-fired", "+1ms");
            Await.until(
                    "the deadline has fired",
                    () -> Queries.eventsOfStream(server, "bill-fired").size() == 2);
        }
    }

    /** Leaves background work undone: an erasure and a trim to compact, and deadlines to fire. */
    void leavePendingWork() throws Exception {
        if (release.has(Feature.ERASURES)) {
            server.callOnceEnabled("EERASE", "customer-2", 1, 1);
        }
        if (release.has(Feature.TRIMS)) {
            server.callOnceEnabled("ETRIM", "sensor-1", "KEEP", 1);
        }
        if (release.has(Feature.DEADLINES)) {
            setDeadline("bill-overdue", "+1ms");
            setDeadline("bill-distant", "+3650d");
            setDeadline("bill-canceled", "+1ms");
            server.call("ELATER", "NEVER", "bill-canceled");
        }
    }

    /** Returns the version of each stream that has events under its default partition key. */
    Map<String, Long> versions(List<JsonNode> events) throws Exception {
        Map<String, Long> versions = new TreeMap<>();
        for (JsonNode event : events) {
            String stream = event.get("stream_id").asText();
            JsonNode version = server.call("ESVER", stream);
            if (version.isNumber()) {
                versions.put(stream, version.asLong());
            }
        }
        return versions;
    }

    List<JsonNode> deadlines() throws Exception {
        return release.has(Feature.DEADLINES)
                ? server.call("ELATERS").get("deadlines").valueStream().toList()
                : List.of();
    }

    private void setDeadline(String stream, String delay) throws Exception {
        append(stream, 1);
        server.callOnceEnabled("ELATER", delay, stream, "ReminderDue", "PAYLOAD", "for " + stream);
    }

    private void append(String stream, int count) throws Exception {
        for (int i = 0; i < count; i++) {
            String payload = "{\"content\":\"%s/%d\"}".formatted(stream, i);
            server.call("EAPPEND", stream, "Noted", "PAYLOAD", payload, "METADATA", "{\"by\":7}");
        }
    }
}
