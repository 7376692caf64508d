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
import java.util.TreeMap;

/** Reads the read model of {@link SampleShopApplication}, and checks it against an export. */
final class ShopReadModelChecker {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final PostgresServer database;

    ShopReadModelChecker(PostgresServer database) throws IOException {
        this.database = database;
        database.query(
                "CREATE TABLE balances (customer TEXT PRIMARY KEY, cents BIGINT);"
                        + " CREATE TABLE handled (id TEXT)");
    }

    /** Locks a table for a while, as a migration does. */
    void lock(int seconds) throws IOException {
        // A suspended instance may hold its lock for longer than this lock timeout.
        database.query(
                "DO $$ BEGIN SET LOCAL lock_timeout = '5s'; LOCK TABLE balances; PERFORM pg_sleep(%d); EXCEPTION WHEN lock_not_available OR deadlock_detected THEN END $$"
                        .formatted(seconds));
    }

    /** Returns true if the process has uncommitted writes to the read model. */
    boolean isWrittenBy(long process) throws IOException {
        return !database.query(
                        "SELECT 1 FROM pg_stat_activity JOIN pg_locks USING (pid) WHERE application_name = 'shop-%d' AND state = 'idle in transaction' AND relation = 'balances'::regclass"
                                .formatted(process))
                .isEmpty();
    }

    /** Reads the events of an export, by their ids. */
    static Map<String, JsonNode> read(Path export) throws IOException {
        Map<String, JsonNode> events = new HashMap<>();
        for (String line : Files.readAllLines(export)) {
            JsonNode event = JSON.readTree(line);
            events.put(event.get("event_id").asText(), event);
        }
        return events;
    }

    /** Returns the given events that the read model has not processed yet. */
    List<JsonNode> missingEvents(Map<String, JsonNode> events) throws IOException {
        Map<String, JsonNode> left = new HashMap<>(events);
        database.query("SELECT id FROM handled").forEach(left::remove);
        return new ArrayList<>(left.values());
    }

    List<String> parked() throws IOException {
        return database.query("SELECT stream || ': ' || COALESCE(reason, '') FROM sierra_parked");
    }

    /** Compares the read model with balances computed from all events. */
    void check(Map<String, JsonNode> events) throws IOException {
        List<String> handled = database.query("SELECT id FROM handled");
        require(
                handled.size() == events.size() && new HashSet<>(handled).equals(events.keySet()),
                "the read model has %d events and not the %d of the export",
                handled.size(),
                events.size());
        Map<String, Long> expected = new TreeMap<>();
        for (JsonNode event : events.values()) {
            JsonNode payload = contents(event.get("payload"));
            expected.merge(payload.get("customer").asText(), cents(event, payload), Long::sum);
        }
        Set<String> balances =
                new HashSet<>(database.query("SELECT customer || '=' || cents FROM balances"));
        require(
                balances.equals(
                        Set.copyOf(expected.entrySet().stream().map(Object::toString).toList())),
                "the balances are %s, and those of the export %s",
                balances,
                expected);
        require(parked().isEmpty(), "there are parked events: %s", parked());
    }

    private static long cents(JsonNode event, JsonNode payload) throws IOException {
        if (!payload.has("total")) {
            return -payload.get("cents").asLong();
        }
        boolean isInCents = contents(event.path("metadata")).has("event_version");
        return payload.get("total").asLong() * (isInCents ? 1 : 100);
    }

    private static JsonNode contents(JsonNode field) throws IOException {
        return field.isTextual() ? JSON.readTree(field.asText()) : field;
    }
}
