package io.sierra.crash;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.zaxxer.hikari.HikariDataSource;
import io.sierra.client.Codec;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.JacksonCodec;
import io.sierra.client.MissedEvents;
import io.sierra.client.OutcomeUnknownException;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.TypedEvents;
import io.sierra.client.UnavailableException;
import io.sierra.protocol.version.ExpectedVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Two releases of an application that takes orders and keeps the balances of customers. The second
 * one counts in cents, has a field and a kind of event more, and a shorter prefix.
 */
final class ShopMain {
    private static final Codec CODEC = new JacksonCodec(new ObjectMapper());
    private static final int CUSTOMERS = 8;
    private static final int STREAMS = 100;
    private static final int MAX_REST_MILLIS = 100;

    /** Least time in which an instance takes orders before it starts its processor. */
    private static final int HEAD_START_MILLIS = 3_000;

    private static final int EVENTS_PER_ERROR = 50;

    private ShopMain() {}

    sealed interface First {
        @EventName("OrderPlaced")
        record Placed(String customer, long total) implements First {}

        @EventName("OrderPaid")
        record Paid(String customer, long cents) implements First {}
    }

    sealed interface Second {
        @EventName(value = "OrderPlaced", version = 2)
        record Placed(String customer, long total) implements Second {}

        @EventName("OrderPaid")
        record Paid(String customer, long cents, @Nullable String coupon) implements Second {}

        @EventName("OrderCancelled")
        record Cancelled(String customer, long cents) implements Second {}
    }

    /** What an event adds to the balance of a customer. */
    private record Change(String customer, long cents) {}

    /**
     * What differs between the releases.
     *
     * @param streams beginnings of the streams that it writes; the first selects all of them
     */
    private record Release<E>(
            EventTypes<E> types,
            List<String> streams,
            Supplier<E> anyEvent,
            Function<E, Change> change) {}

    private static Release<First> first() {
        return new Release<>(
                EventTypes.of(First.class, CODEC),
                List.of("größe-"),
                () ->
                        below(2) == 0
                                ? new First.Placed(customer(), below(100))
                                : new First.Paid(customer(), below(9999)),
                event ->
                        switch (event) {
                            case First.Placed(String customer, long euros) ->
                                    new Change(customer, 100 * euros);
                            case First.Paid(String customer, long cents) ->
                                    new Change(customer, -cents);
                        });
    }

    private static Release<Second> second() {
        return new Release<>(
                EventTypes.of(Second.class, CODEC)
                        .upcast(
                                "OrderPlaced",
                                1,
                                json ->
                                        json.computeIfPresent(
                                                "total",
                                                (_, euros) -> 100 * ((Number) euros).longValue())),
                List.of("größe", "größe-"),
                () ->
                        switch (below(3)) {
                            case 0 -> new Second.Placed(customer(), below(9999));
                            case 1 -> new Second.Paid(customer(), below(9999), "coupon");
                            default -> new Second.Cancelled(customer(), below(9999));
                        },
                event ->
                        switch (event) {
                            case Second.Placed(String customer, long cents) ->
                                    new Change(customer, cents);
                            case Second.Paid(String customer, long cents, _) ->
                                    new Change(customer, -cents);
                            case Second.Cancelled(String customer, long cents) ->
                                    new Change(customer, -cents);
                        });
    }

    private static int below(int end) {
        return ThreadLocalRandom.current().nextInt(end);
    }

    private static String customer() {
        return "客户-" + below(CUSTOMERS);
    }

    /**
     * Takes the release, 1 or 2; the address of the database; a file that ends the orders when it
     * is there; and the addresses of the nodes.
     */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        String[] nodes = List.of(arguments).subList(3, arguments.length).toArray(String[]::new);
        try (HikariDataSource database = new HikariDataSource();
                SierraClient client = SierraClient.builder().nodes(nodes).lazy().connect()) {
            database.setJdbcUrl(arguments[1]);
            database.setMaximumPoolSize(3);
            database.addDataSourceProperty(
                    "ApplicationName", "shop-" + ProcessHandle.current().pid());
            database.setConnectionInitSql("SET statement_timeout = '300ms'");
            Release<?> release = arguments[0].equals("1") ? first() : second();
            run(release, client, database, Path.of(arguments[2]));
        }
    }

    private static <E> void run(
            Release<E> release, SierraClient client, HikariDataSource database, Path end)
            throws IOException, InterruptedException {
        TypedEvents<E> events = client.store(release.types());
        Files.createFile(signOfStart(end, ProcessHandle.current().pid()));
        Thread.ofPlatform()
                .daemon()
                .uncaughtExceptionHandler((_, failure) -> {
                    System.err.println("orders have ended: " + failure);
                    Runtime.getRuntime().halt(1);
                })
                .start(() -> takeOrders(release, events, end));
        TimeUnit.MILLISECONDS.sleep(HEAD_START_MILLIS + below(HEAD_START_MILLIS));
        events.processor("balances", 1)
                .streamsWithPrefix(release.streams().getFirst())
                .shareBy(database)
                .missedEvents(MissedEvents.HANDLE)
                .retry(1, Duration.ofMillis(20))
                .intoSql(database, (transaction, batch) -> project(release, transaction, batch))
                .join();
    }

    /** A file that is there when a process begins to take orders. */
    static Path signOfStart(Path end, long process) {
        return end.resolveSibling("started-" + process);
    }

    private static <E> void takeOrders(Release<E> release, TypedEvents<E> events, Path end) {
        while (!Files.exists(end)) {
            String stream = release.streams().get(below(release.streams().size())) + below(STREAMS);
            try {
                events.append(stream, ExpectedVersion.any(), release.anyEvent().get());
            } catch (OutcomeUnknownException | UnavailableException _) {
                // The export tells whether it counts.
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(below(MAX_REST_MILLIS)));
        }
    }

    /**
     * Reads, adds and writes, as programs with objects do, and passes over an error now and then.
     */
    private static <E> void project(
            Release<E> release, Connection transaction, List<Recorded<E>> batch)
            throws SQLException, InterruptedException {
        try (PreparedStatement read =
                        transaction.prepareStatement(
                                "SELECT cents FROM balances WHERE customer = ?");
                PreparedStatement write =
                        transaction.prepareStatement(
                                "INSERT INTO balances VALUES (?, ?) ON CONFLICT (customer) DO"
                                        + " UPDATE SET cents = excluded.cents");
                PreparedStatement copy =
                        transaction.prepareStatement("INSERT INTO handled VALUES (?)")) {
            for (Recorded<E> stored : batch) {
                Change change = release.change().apply(stored.event());
                read.setString(1, change.customer());
                long before;
                try (ResultSet row = read.executeQuery()) {
                    before = row.next() ? row.getLong(1) : 0;
                }
                write.setString(1, change.customer());
                write.setLong(2, before + change.cents());
                write.executeUpdate();
                copy.setString(1, stored.id().toString());
                copy.executeUpdate();
            }
        }
        TimeUnit.MILLISECONDS.sleep(10); // so that faults often come within a transaction
        // Each time again, like a duplicate key; never alone, or the event would be parked.
        if (batch.size() > 1
                && batch.stream().anyMatch(one -> one.id().hashCode() % EVENTS_PER_ERROR == 0)) {
            try (Statement statement = transaction.createStatement()) {
                statement.execute("SELECT 1 / 0");
            } catch (SQLException _) {
                // PostgreSQL gives up the transaction, and the client has to notice.
            }
        }
    }
}
