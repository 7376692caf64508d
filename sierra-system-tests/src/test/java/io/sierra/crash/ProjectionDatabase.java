package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.require;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Reads and checks the table that {@link ProjectionMain} writes. */
final class ProjectionDatabase {
    /** Prefix of the streams that hold the payments for orders. */
    static final String PAYMENTS = "payment-";

    private final PostgresServer postgres;

    ProjectionDatabase(PostgresServer postgres) throws IOException {
        this.postgres = postgres;
        postgres.query(
                "CREATE TABLE copies (stream TEXT, version BIGINT, id TEXT, PRIMARY KEY (id))");
    }

    String url() {
        return postgres.url();
    }

    /** Terminates the database connections of all other clients. */
    void cutConnections() throws IOException {
        postgres.query(
                "SELECT pg_terminate_backend(pid) FROM pg_stat_activity"
                        + " WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()");
    }

    /** Returns the last version of each stream whose rows in the table have no gaps. */
    Map<String, Long> lastVersions() throws IOException {
        Map<String, Long> versions = new HashMap<>();
        for (String row :
                postgres.query(
                        "SELECT MAX(version) || ' ' || stream FROM copies GROUP BY stream"
                                + " HAVING COUNT(*) = MAX(version) + 1")) {
            String[] words = row.split(" ", 2);
            versions.put(words[1], Long.valueOf(words[0]));
        }
        return versions;
    }

    /**
     * Compares the table with an export of the store, and the payments with the orders.
     *
     * @param export a JSON Lines file
     */
    void check(Path export) throws IOException {
        ObjectMapper json = new ObjectMapper();
        Set<String> orders = new HashSet<>();
        Map<String, List<String>> payloads = new HashMap<>();
        for (String line : Files.readAllLines(export)) {
            JsonNode event = json.readTree(line);
            String stream = event.get("stream").asText();
            payloads.computeIfAbsent(stream, _ -> new ArrayList<>())
                    .add(event.get("payload").asText());
            if (!stream.startsWith(PAYMENTS)) {
                String version = event.get("stream_version").asText();
                orders.add(String.join(" ", stream, version, event.get("event_id").asText()));
            }
        }
        List<String> copies =
                postgres.query("SELECT stream || ' ' || version || ' ' || id FROM copies");
        require(
                copies.size() == orders.size() && orders.containsAll(copies),
                "the table has %d events and not the %d of the export",
                copies.size(),
                orders.size());
        payloads.forEach((stream, ordered) ->
                require(
                        stream.startsWith(PAYMENTS)
                                || ordered.equals(payloads.get(PAYMENTS + stream)),
                        "the orders of %s are not charged once each, in their order",
                        stream));
        List<String> parked = postgres.query("SELECT stream || ': ' || reason FROM sierra_parked");
        require(parked.isEmpty(), "there are parked events: %s", parked);
    }
}
