package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sierra.client.Appended;
import io.sierra.client.Processor;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.Transactions;
import io.sierra.client.TypedEvents;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests parallel transactions behind a connection pooler, and under MariaDB's snapshot isolation.
 */
@SystemTest
class IsolationTest {
    private static final int STREAMS = 200;

    private final SierraClient client = TestStore.open(/* nodes= */ null);
    private final TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
    private final Processor<OrderFixture.Event> total =
            orders.processor("total", 1).parallel(4).retry(0, Duration.ZERO);

    @AfterEach
    void close() {
        client.close();
    }

    private static String query(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            return row.next() ? row.getString(1) : "";
        }
    }

    private static void setTotal(Connection transaction, String value) throws SQLException {
        try (Statement statement = transaction.createStatement()) {
            statement.execute("UPDATE total SET events = " + value);
        }
    }

    private void assertCounts(
            Processor<OrderFixture.Event> processor,
            DataSource database,
            Processor.SqlHandler<OrderFixture.Event> handler)
            throws SQLException {
        TestDatabases.run(database, "CREATE TABLE total (events INT)");
        TestDatabases.run(database, "INSERT INTO total VALUES (0)");
        List<Appended> stored =
                IntStream.range(0, STREAMS)
                        .mapToObj(i ->
                                orders.append(
                                        "order-" + i,
                                        ExpectedVersion.any(),
                                        new OrderFixture.Paid("cash")))
                        .toList();
        Processor<OrderFixture.Event> seeded = processor.tables("total");
        seeded.rebuild(database, _ -> {}); // accepts the initial row
        Subscription running = seeded.intoSql(database, handler);
        assertThat(stored).allMatch(one -> running.awaitPast(one, Duration.ofMinutes(1)));
        running.close();
        running.join();
        try (Connection connection = database.getConnection()) {
            assertThat(query(connection, "SELECT events FROM total"))
                    .isEqualTo(Integer.toString(STREAMS));
        }
    }

    /** Runs a query at the start of each transaction, as applications do to select a tenant. */
    private static Transactions withTenant(DataSource database) {
        return (isolation, _, work) -> {
            try (Connection connection = database.getConnection()) {
                if (isolation != Transactions.DEFAULT_ISOLATION) {
                    connection.setTransactionIsolation(isolation);
                }
                connection.setAutoCommit(false);
                assertThat(query(connection, "SELECT set_config('app.tenant', 'a', true)"))
                        .isEqualTo("a");
                work.run(connection, Runnable::run);
                connection.commit();
            }
        };
    }

    @Test
    void queryBeforeTheHandler_keepsTheLevel() throws IOException, SQLException {
        Set<String> levels = ConcurrentHashMap.newKeySet();
        DataSource database = TestDatabases.open("PostgreSQL");
        Subscription running =
                total.isolation(Connection.TRANSACTION_SERIALIZABLE)
                        .tables(TestDatabases.emptyTable(database))
                        .intoSql(
                                withTenant(database),
                                (transaction, _) ->
                                        levels.add(
                                                query(transaction, "SHOW transaction_isolation")));
        Appended paid =
                orders.append("order-1", ExpectedVersion.any(), new OrderFixture.Paid("cash"));
        assertThat(running.awaitPast(paid, Duration.ofMinutes(1))).isTrue();
        assertThat(levels).containsExactly("serializable");
    }

    @Test
    void pgBouncer_runsEachTransactionAtItsLevel() throws IOException, SQLException {
        Set<String> levels = ConcurrentHashMap.newKeySet();
        assertCounts(
                total.isolation(Connection.TRANSACTION_SERIALIZABLE),
                TestDatabases.open("PgBouncer"),
                (transaction, events) -> {
                    levels.add(query(transaction, "SHOW transaction_isolation"));
                    setTotal(
                            transaction,
                            query(transaction, "SELECT events FROM total") + " + " + events.size());
                });
        assertThat(levels).containsExactly("serializable");
    }

    @Test
    void mariaDbSnapshotIsolation_conflictsAreRetried() throws IOException, SQLException {
        DataSource database = TestDatabases.open("MariaDB");
        String before;
        try (Connection connection = database.getConnection()) {
            before =
                    query(
                            connection,
                            "SELECT variable_value FROM information_schema.global_variables WHERE"
                                    + " variable_name = 'innodb_snapshot_isolation'");
        }
        assumeTrue(!before.isEmpty(), "this MariaDB has no snapshot isolation");
        TestDatabases.run(database, "SET GLOBAL innodb_snapshot_isolation = ON");
        try {
            assertCounts(
                    total,
                    database,
                    (transaction, events) -> setTotal(transaction, "events + " + events.size()));
        } finally {
            TestDatabases.run(database, "SET GLOBAL innodb_snapshot_isolation = " + before);
        }
    }
}
