package io.sierra.bench.load;

import com.zaxxer.hikari.HikariDataSource;
import io.sierra.bench.load.ClientOverheadCommand.OrderPlaced;
import io.sierra.client.Appended;
import io.sierra.client.Processor.SqlHandler;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.protocol.version.ExpectedVersion;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import javax.sql.DataSource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures how fast a new Java client projection catches up: one that inserts a row per event, and
 * one that maintains a row per customer.
 */
@Command(name = "project", description = "Prints the rate of a projection into a database.")
final class ProjectionCommand implements Callable<Integer> {
    private static final int STREAMS = 100;
    private static final int EVENTS_PER_STREAM = 5_000;
    private static final int EVENTS_PER_APPEND = 1_000;
    private static final int CUSTOMERS = 1_000;
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    @Option(names = "--port", required = true)
    int port;

    @Option(names = "--database", required = true, description = "Address for JDBC.")
    String database = "";

    @Option(names = "--rounds", defaultValue = "5")
    int rounds;

    @Override
    public Integer call() throws Exception {
        try (SierraClient client = SierraClient.builder().nodes("127.0.0.1:" + port).connect();
                HikariDataSource pool = new HikariDataSource()) {
            pool.setJdbcUrl(database);
            TypedEvents<OrderPlaced> orders = client.store(ClientOverheadCommand.TYPES);
            List<Appended> last = fill(orders);
            measure("one row for each event", orders, last, pool, ProjectionCommand::insert);
            measure("one row for each customer", orders, last, pool, ProjectionCommand::count);
        }
        return 0;
    }

    private void measure(
            String what,
            TypedEvents<OrderPlaced> orders,
            List<Appended> last,
            DataSource pool,
            SqlHandler<OrderPlaced> handler)
            throws SQLException {
        double[] rates = new double[rounds];
        for (int round = 0; round < rounds; round++) {
            run(pool, "DROP TABLE IF EXISTS orders, customers");
            run(pool, "CREATE TABLE orders (id TEXT PRIMARY KEY, customer TEXT, total BIGINT)");
            run(pool, "CREATE TABLE customers (id INT PRIMARY KEY, orders BIGINT)");
            long start = System.nanoTime();
            try (Subscription projection =
                    orders.processor(what, round + 1).intoSql(pool, handler)) {
                for (Appended appended : last) {
                    if (!projection.awaitPast(appended, TIMEOUT)) {
                        throw new IllegalStateException("the projection takes too long");
                    }
                }
            }
            rates[round] = STREAMS * EVENTS_PER_STREAM / ((System.nanoTime() - start) / 1e9);
        }
        Arrays.sort(rates);
        System.out.printf(
                "events/s, %s: %.0f, from %.0f to %.0f%n",
                what, rates[rounds / 2], rates[0], rates[rounds - 1]);
    }

    /** Appends the test events, and returns the result of each stream's last append. */
    private static List<Appended> fill(TypedEvents<OrderPlaced> orders) {
        List<OrderPlaced> events =
                Collections.nCopies(EVENTS_PER_APPEND, ClientOverheadCommand.EVENT);
        List<Appended> last = new ArrayList<>();
        for (int stream = 0; stream < STREAMS; stream++) {
            for (int left = EVENTS_PER_STREAM;
                    left > EVENTS_PER_APPEND;
                    left -= EVENTS_PER_APPEND) {
                orders.append("order-" + stream, ExpectedVersion.any(), events);
            }
            last.add(orders.append("order-" + stream, ExpectedVersion.any(), events));
        }
        return last;
    }

    private static void run(DataSource database, String sql) throws SQLException {
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static void insert(Connection transaction, List<Recorded<OrderPlaced>> events)
            throws SQLException {
        try (PreparedStatement insert =
                transaction.prepareStatement("INSERT INTO orders VALUES (?, ?, ?)")) {
            for (Recorded<OrderPlaced> order : events) {
                insert.setString(1, order.stream() + "/" + order.version());
                insert.setString(2, order.event().customer());
                insert.setLong(3, order.event().total());
                insert.addBatch();
            }
            insert.executeBatch();
        }
    }

    private static void count(Connection transaction, List<Recorded<OrderPlaced>> events)
            throws SQLException {
        try (PreparedStatement add =
                transaction.prepareStatement(
                        "INSERT INTO customers VALUES (?, 1) ON CONFLICT (id) DO UPDATE SET orders"
                                + " = customers.orders + 1")) {
            for (Recorded<OrderPlaced> order : events) {
                add.setInt(1, Math.floorMod(order.id().hashCode(), CUSTOMERS));
                add.addBatch();
            }
            add.executeBatch();
        }
    }
}
