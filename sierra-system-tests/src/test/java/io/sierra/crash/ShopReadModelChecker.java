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
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Reads the read model of {@link SampleShopApplication}, and checks it against an export. */
final class ShopReadModelChecker {
    private static final ObjectMapper JSON = new ObjectMapper();

    private final PostgresServer database;

    /** The ids of the handled events and the balances, at one moment. */
    record ReadModel(List<String> handled, Set<String> balances) {}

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

    /** Reads the orders in an export, by their ids. */
    static Map<String, JsonNode> read(Path export) throws IOException {
        Map<String, JsonNode> events = new HashMap<>();
        for (String line : Files.readAllLines(export)) {
            JsonNode event = JSON.readTree(line);
            if (event.get("stream").asText().startsWith("größe")) {
                events.put(event.get("event_id").asText(), event);
            }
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

    /** Adds a balance that only a rebuild removes. */
    void addStaleRow() throws IOException {
        database.query("INSERT INTO balances VALUES ('stale', 1)");
    }

    ReadModel readModel() throws IOException {
        // One statement reads one snapshot, even while instances commit.
        Map<Boolean, List<String>> rows =
                database
                        .query(
                                "SELECT id FROM handled UNION ALL SELECT customer || '=' || cents"
                                        + " FROM balances")
                        .stream()
                        .collect(Collectors.partitioningBy(row -> row.contains("=")));
        return new ReadModel(
                rows.getOrDefault(false, List.of()),
                Set.copyOf(rows.getOrDefault(true, List.of())));
    }

    /**
     * Checks that no new event was handled in a partition from which a restore discarded a handled
     * event.
     *
     * @param trimmed partitions to ignore, because a client cannot check an expired event's hash
     */
    void checkStopped(
            ReadModel before,
            Map<String, JsonNode> original,
            Map<String, JsonNode> restored,
            Set<Integer> trimmed)
            throws IOException {
        Set<Integer> diverged = new HashSet<>();
        for (String id : before.handled()) {
            if (!restored.containsKey(id)) {
                diverged.add(Objects.requireNonNull(original.get(id)).get("partition_id").asInt());
            }
        }
        diverged.removeAll(trimmed);
        require(!diverged.isEmpty(), "the restore has discarded no handled event");
        for (String id : readModel().handled()) {
            JsonNode event = restored.get(id);
            require(
                    event == null
                            || original.containsKey(id)
                            || !diverged.contains(event.get("partition_id").asInt()),
                    "an event was handled in a diverged partition: %s",
                    event);
        }
    }

    /**
     * Checks that each handled event is in a later export and was handled once, and that the
     * balances are those of the handled events.
     */
    void check(ReadModel model, Map<String, JsonNode> events) throws IOException {
        Set<String> seen = new HashSet<>();
        Map<String, Long> expected = new TreeMap<>();
        for (String id : model.handled()) {
            JsonNode event = events.get(id);
            if (event == null) {
                throw new InvariantViolation("a handled event is not in the export: " + id);
            }
            require(seen.add(id), "an event was handled twice: %s", event);
            JsonNode payload = contents(event.get("payload"));
            expected.merge(payload.get("customer").asText(), cents(event, payload), Long::sum);
        }
        Set<String> balances = model.balances();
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
