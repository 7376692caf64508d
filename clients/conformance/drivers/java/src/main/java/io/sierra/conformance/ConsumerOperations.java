package io.sierra.conformance;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.sierra.client.CommandId;
import io.sierra.client.Deletion;
import io.sierra.client.Following;
import io.sierra.client.Positions;
import io.sierra.client.Processor;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.client.Workers;
import java.net.URI;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/** The operations of followers, workers and read models, for one request. */
record ConsumerOperations(
        SierraClient client, TypedEvents<Event> events, JsonNode request, ObjectNode result) {
    private static final Duration POLL_INTERVAL = Duration.ofMillis(10);

    /** Ignores {@code names}, because a subscription selects all declared events. */
    void follow() {
        Following<Event> following = events.follow();
        List<String> prefixes = texts("prefixes");
        if (!prefixes.isEmpty()) {
            following = following.streamsWithPrefixes(prefixes.getFirst(), rest(prefixes));
        }
        if (request.has("token")) {
            following = following.from(Positions.parse(request.get("token").asText()));
        }
        if (allowsExpired()) {
            following = following.allowExpired();
        } else if (namesAllowedTime()) {
            following = following.allowExpired(allowedTime());
        }
        ArrayNode received = result.putArray("events");
        AtomicReference<String> token = new AtomicReference<>("");
        runUntil(
                following
                        .onCaughtUp(positions -> token.set(positions.toCheckpoint()))
                        .start(event -> received.add(Messages.describe(event))),
                () -> !"".equals(token.get()));
        result.put("token", token.get());
    }

    void work() {
        Workers<Event> workers = events.workers(request.get("group").asText());
        List<String> prefixes = texts("prefixes");
        if (!prefixes.isEmpty()) {
            workers = workers.streamsWithPrefixes(prefixes.getFirst(), rest(prefixes));
        }
        if (request.has("names")) {
            List<String> names = texts("names");
            workers = workers.only(Messages.classOf(names.getFirst()), classesOf(rest(names)));
        }
        if (request.has("filterVersion")) {
            workers = workers.filterVersion(request.get("filterVersion").asInt());
        }
        if (allowsExpired()) {
            workers = workers.allowExpired();
        } else if (namesAllowedTime()) {
            workers = workers.allowExpired(allowedTime());
        }
        ArrayNode handled = result.putArray("events");
        Set<String> awaited = ConcurrentHashMap.newKeySet();
        awaited.addAll(texts("until"));
        runUntil(
                workers.forEach(recorded -> {
                    if (request.path("deleteStreams").asBoolean()) {
                        client.trimAll(recorded.stream(), new CommandId(UUID.randomUUID()));
                    }
                    handled.add(Messages.describe(recorded));
                    awaited.remove(String.valueOf(recorded.event().value()));
                }),
                awaited::isEmpty);
    }

    void project() {
        Subscription projection = processor().intoSql(database(), this::insertRows);
        runUntil(projection, projection::hasCaughtUp);
    }

    void reset() {
        result.put("cleared", false);
        processor()
                .rebuild(
                        database(),
                        transaction -> {
                            result.put("cleared", true);
                            execute(transaction, "DELETE FROM entries");
                        });
    }

    /** Selects only the first of the names, because a processor takes one class. */
    private Processor<Event> processor() {
        List<String> tables = texts("tables");
        Processor<Event> processor =
                events.processor(request.get("name").asText(), 1)
                        .tables(tables.getFirst(), rest(tables));
        List<String> prefixes = texts("prefixes");
        if (!prefixes.isEmpty()) {
            processor = processor.streamsWithPrefixes(prefixes.getFirst(), rest(prefixes));
        }
        processor = processor.only(Messages.classOf(texts("names").getFirst()));
        if (request.path("onDeletion").asBoolean()) {
            processor = processor.onDeletion(this::deleteRows);
        }
        if (namesAllowedTime()) {
            return processor.allowExpired(allowedTime());
        }
        return allowsExpired() ? processor.allowExpired() : processor;
    }

    private void insertRows(Connection transaction, List<Recorded<Event>> batch)
            throws SQLException {
        for (Recorded<Event> recorded : batch) {
            execute(
                    transaction,
                    "INSERT INTO %s VALUES ('%s', '%s')"
                            .formatted(table(), recorded.stream(), recorded.event().value()));
        }
    }

    private void deleteRows(Connection transaction, Deletion deletion) throws SQLException {
        execute(
                transaction,
                "DELETE FROM %s WHERE stream = '%s'".formatted(table(), deletion.stream()));
    }

    private static void execute(Connection transaction, String sql) throws SQLException {
        try (Statement statement = transaction.createStatement()) {
            statement.execute(sql);
        }
    }

    private DataSource database() {
        URI url = URI.create(request.get("database").asText());
        PGSimpleDataSource database = new PGSimpleDataSource();
        String query = Objects.requireNonNullElse(url.getRawQuery(), "");
        database.setUrl(
                "jdbc:postgresql://%s:%d%s?%s"
                        .formatted(url.getHost(), url.getPort(), url.getPath(), query));
        String[] login = url.getUserInfo().split(":", 2);
        database.setUser(login[0]);
        database.setPassword(login.length > 1 ? login[1] : null);
        return database;
    }

    /** Closes the subscription once the condition holds, and rethrows its failure. */
    private static void runUntil(Subscription subscription, BooleanSupplier isDone) {
        try (subscription) {
            while (subscription.state().status() != Subscription.Status.ENDED
                    && !isDone.getAsBoolean()) {
                LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            }
        }
        subscription.join();
    }

    private boolean allowsExpired() {
        return request.path("allowExpired").asBoolean();
    }

    private boolean namesAllowedTime() {
        return request.path("allowExpired").isTextual();
    }

    private Instant allowedTime() {
        return Instant.parse(request.get("allowExpired").asText());
    }

    private String table() {
        return texts("tables").getFirst();
    }

    private List<String> texts(String field) {
        return Messages.texts(request.path(field));
    }

    @SuppressWarnings("unchecked") // Java has no generic arrays
    private static Class<? extends Event>[] classesOf(String[] names) {
        return (Class<? extends Event>[])
                Stream.of(names).map(Messages::classOf).toArray(Class<?>[]::new);
    }

    private static String[] rest(List<String> values) {
        return values.stream().skip(1).toArray(String[]::new);
    }
}
