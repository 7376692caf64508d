package io.sierra.crash;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.zaxxer.hikari.HikariDataSource;
import io.sierra.client.Codec;
import io.sierra.client.DivergedException;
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
import org.postgresql.ds.PGSimpleDataSource;

/**
 * A sample application, in two releases, that takes orders and maintains customer balances. Release
 * 2 counts in cents, adds a field and an event type, and selects a shorter stream prefix.
 */
final class SampleShopApplication {
    /** The exit code of an instance whose processor has detected a restore. */
    static final int DIVERGED = 3;

    private static final Codec CODEC = new JacksonCodec(new ObjectMapper());
    private static final int CUSTOMERS = 8;
    private static final int STREAMS = 100;
    private static final int MAX_DELAY_MILLIS = 100;

    /** Minimum time for which an instance takes orders before it starts its processor. */
    private static final int HEAD_START_MILLIS = 3_000;

    private static final int EVENTS_PER_ERROR = 50;

    private SampleShopApplication() {}

    sealed interface EventV1 {
        @EventName("OrderPlaced")
        record Placed(String customer, long total) implements EventV1 {}

        @EventName("OrderPaid")
        record Paid(String customer, long cents) implements EventV1 {}
    }

    sealed interface EventV2 {
        @EventName(value = "OrderPlaced", version = 2)
        record Placed(String customer, long total) implements EventV2 {}

        @EventName("OrderPaid")
        record Paid(String customer, long cents, @Nullable String coupon) implements EventV2 {}

        @EventName("OrderCancelled")
        record Cancelled(String customer, long cents) implements EventV2 {}
    }

    /** The amount that an event adds to a customer's balance. */
    private record BalanceChange(String customer, long cents) {}

    /**
     * The behaviour that differs between the two releases.
     *
     * @param streams prefixes of the streams to write; the first prefix matches all of them
     */
    private record AppVersion<E>(
            EventTypes<E> types,
            List<String> streams,
            Supplier<E> anyEvent,
            Function<E, BalanceChange> change) {}

    private static AppVersion<EventV1> first() {
        return new AppVersion<>(
                EventTypes.of(EventV1.class, CODEC),
                List.of("größe-"),
                () ->
                        randomInt(2) == 0
                                ? new EventV1.Placed(customer(), randomInt(100))
                                : new EventV1.Paid(customer(), randomInt(9999)),
                event ->
                        switch (event) {
                            case EventV1.Placed(String customer, long euros) ->
                                    new BalanceChange(customer, 100 * euros);
                            case EventV1.Paid(String customer, long cents) ->
                                    new BalanceChange(customer, -cents);
                        });
    }

    private static AppVersion<EventV2> second() {
        return new AppVersion<>(
                EventTypes.of(EventV2.class, CODEC)
                        .upcast(
                                "OrderPlaced",
                                1,
                                json ->
                                        json.computeIfPresent(
                                                "total",
                                                (_, euros) -> 100 * ((Number) euros).longValue())),
                List.of("größe", "größe-"),
                () ->
                        switch (randomInt(3)) {
                            case 0 -> new EventV2.Placed(customer(), randomInt(9999));
                            case 1 -> new EventV2.Paid(customer(), randomInt(9999), "coupon");
                            default -> new EventV2.Cancelled(customer(), randomInt(9999));
                        },
                event ->
                        switch (event) {
                            case EventV2.Placed(String customer, long cents) ->
                                    new BalanceChange(customer, cents);
                            case EventV2.Paid(String customer, long cents, _) ->
                                    new BalanceChange(customer, -cents);
                            case EventV2.Cancelled(String customer, long cents) ->
                                    new BalanceChange(customer, -cents);
                        });
    }

    private static int randomInt(int end) {
        return ThreadLocalRandom.current().nextInt(end);
    }

    private static String customer() {
        return "客户-" + randomInt(CUSTOMERS);
    }

    /**
     * Arguments: the release (1 or 2), the JDBC URL, the path of a file whose creation stops the
     * orders, and the node addresses.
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
            AppVersion<?> release = arguments[0].equals("1") ? first() : second();
            run(release, client, database, Path.of(arguments[2]));
        }
    }

    private static <E> void run(
            AppVersion<E> release, SierraClient client, HikariDataSource database, Path end)
            throws IOException, InterruptedException {
        TypedEvents<E> events = client.store(release.types());
        Files.createFile(startMarker(end, ProcessHandle.current().pid()));
        Thread.ofPlatform()
                .daemon()
                .uncaughtExceptionHandler((_, failure) -> {
                    System.err.println("orders have ended: " + failure);
                    failure.printStackTrace(System.err);
                    Runtime.getRuntime().halt(1);
                })
                .start(() -> takeOrders(release, events, new SampleCounters(client), end));
        TimeUnit.MILLISECONDS.sleep(HEAD_START_MILLIS + randomInt(HEAD_START_MILLIS));
        try {
            events.processor("balances", 1)
                    .streamsWithPrefix(release.streams().getFirst())
                    .tables("balances", "handled")
                    .byPartition()
                    .shareBy(database)
                    .missedEvents(MissedEvents.HANDLE)
                    .retry(1, Duration.ofMillis(20))
                    .intoSql(database, (transaction, batch) -> project(release, transaction, batch))
                    .join();
        } catch (DivergedException _) {
            Runtime.getRuntime().halt(DIVERGED);
        }
    }

    /** Appends orders that both releases handle. */
    static void placeOrders(SierraClient client, int count) {
        AppVersion<EventV1> release = first();
        for (int i = 0; i < count; i++) {
            placeOrder(release, client.store(release.types()));
        }
    }

    /** Rebuilds the read model in place, as an operator's tool of this release would. */
    static void rebuild(int releaseNumber, SierraClient client, String url) {
        AppVersion<?> release = releaseNumber == 1 ? first() : second();
        PGSimpleDataSource database = new PGSimpleDataSource();
        database.setUrl(url);
        client.store(release.types())
                .processor("balances", 1)
                .streamsWithPrefix(release.streams().getFirst())
                .rebuild(
                        database,
                        transaction -> {
                            try (Statement statement = transaction.createStatement()) {
                                statement.execute("DELETE FROM balances; DELETE FROM handled");
                            }
                        });
    }

    /** Returns the marker file that a process creates when it starts taking orders. */
    static Path startMarker(Path end, long process) {
        return end.resolveSibling("started-" + process);
    }

    private static <E> void takeOrders(
            AppVersion<E> release, TypedEvents<E> events, SampleCounters counters, Path end) {
        while (!Files.exists(end)) {
            placeOrder(release, events);
            counters.step();
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(randomInt(MAX_DELAY_MILLIS)));
        }
    }

    private static <E> void placeOrder(AppVersion<E> release, TypedEvents<E> events) {
        String stream =
                release.streams().get(randomInt(release.streams().size())) + randomInt(STREAMS);
        try {
            events.append(stream, ExpectedVersion.any(), release.anyEvent().get());
        } catch (OutcomeUnknownException | UnavailableException _) {
            // The export will show whether the event was stored.
        }
    }

    /** Updates balances by read-modify-write like an ORM, and sometimes ignores an SQL error. */
    private static <E> void project(
            AppVersion<E> release, Connection transaction, List<Recorded<E>> batch)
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
                BalanceChange change = release.change().apply(stored.event());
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
        TimeUnit.MILLISECONDS.sleep(10); // so that faults often hit an open transaction
        // Fails deterministically, like a duplicate key. Never fails a batch of one event, which
        // would be parked.
        if (batch.size() > 1
                && batch.stream().anyMatch(one -> one.id().hashCode() % EVENTS_PER_ERROR == 0)) {
            try (Statement statement = transaction.createStatement()) {
                statement.execute("SELECT 1 / 0");
            } catch (SQLException _) {
                // PostgreSQL aborts the transaction, and the client must detect that.
            }
        }
    }
}
