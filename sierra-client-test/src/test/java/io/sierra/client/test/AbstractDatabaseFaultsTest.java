package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sierra.client.Appended;
import io.sierra.client.ParkedEvents;
import io.sierra.client.Processor;
import io.sierra.client.Processor.SqlHandler;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.protocol.version.ExpectedVersion;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Checks that a projection applies each event exactly once despite database and handler faults. */
abstract class AbstractDatabaseFaultsTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int CUSTOMERS = 20;

    final String kind;
    private final DataSource database;
    private final SierraClient client = TestStore.open(/* nodes= */ null);
    private final TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
    private final Processor<OrderFixture.Event> customers =
            orders.processor("customers", 1)
                    .tables("customers")
                    .byPartition()
                    .retry(1, Duration.ofMillis(1));

    AbstractDatabaseFaultsTest(String kind) throws IOException, SQLException {
        this.kind = kind;
        database = TestDatabases.open(kind);
    }

    /** Starts a projection with the transaction mechanism under test. */
    abstract Subscription intoSql(
            Processor<OrderFixture.Event> processor,
            DataSource source,
            SqlHandler<OrderFixture.Event> handler);

    @BeforeEach
    void createTable() throws SQLException {
        TestDatabases.run(
                database, "CREATE TABLE customers (name VARCHAR(64) PRIMARY KEY, orders INT)");
    }

    @AfterEach
    void close() {
        client.close();
    }

    /** Appends one order per customer to each stream, and returns each stream's last position. */
    private List<Appended> place(int streams) {
        List<OrderFixture.Event> events = new ArrayList<>();
        for (int i = 0; i < CUSTOMERS; i++) {
            events.add(new OrderFixture.Placed("c-" + i, BigDecimal.TEN, "EUR"));
        }
        return IntStream.range(0, streams)
                .mapToObj(i -> {
                    events.add(events.removeFirst()); // rotate, so each stream locks rows in a
                    // different order
                    return orders.append("order-" + i, ExpectedVersion.any(), events);
                })
                .toList();
    }

    private static void awaitPast(Subscription subscription, List<Appended> appended) {
        for (Appended last : appended) {
            assertThat(subscription.awaitPast(last, TIMEOUT)).as("%s", last).isTrue();
        }
    }

    private void assertCounted(int orders) throws SQLException {
        assertThat(customers.parked(database).list()).isEmpty();
        assertThat(number("SELECT COUNT(*) FROM customers")).isEqualTo(CUSTOMERS);
        assertThat(number("SELECT MIN(orders) FROM customers")).isEqualTo(orders);
        assertThat(number("SELECT MAX(orders) FROM customers")).isEqualTo(orders);
    }

    private long number(String sql) throws SQLException {
        try (Connection connection = database.getConnection()) {
            return number(connection, sql);
        }
    }

    private static long number(Connection connection, String sql) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(sql);
                ResultSet row = query.executeQuery()) {
            return row.next() ? row.getLong(1) : 0;
        }
    }

    private static void update(Connection connection, String sql, Object... values)
            throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(sql)) {
            for (int i = 0; i < values.length; i++) {
                statement.setObject(i + 1, values[i]);
            }
            statement.executeUpdate();
        }
    }

    static String customer(Recorded<OrderFixture.Event> order) {
        return ((OrderFixture.Placed) order.event()).customer();
    }

    /** Increments each customer's count by read-modify-write, as an ORM would. */
    void count(Connection transaction, List<Recorded<OrderFixture.Event>> events)
            throws SQLException {
        for (Recorded<OrderFixture.Event> order : events) {
            String name = customer(order);
            long before =
                    number(
                            transaction,
                            "SELECT orders FROM customers WHERE name = '%s'".formatted(name));
            update(
                    transaction,
                    before == 0
                            ? "INSERT INTO customers (orders, name) VALUES (?, ?)"
                            : "UPDATE customers SET orders = ? WHERE name = ?",
                    before + 1,
                    name);
        }
    }

    /** Increments each customer's count in one statement, which locks the row until commit. */
    private void add(Connection transaction, List<Recorded<OrderFixture.Event>> events)
            throws SQLException {
        for (Recorded<OrderFixture.Event> order : events) {
            update(
                    transaction,
                    "UPDATE customers SET orders = orders + 1 WHERE name = ?",
                    customer(order));
        }
    }

    @Test
    void readModifyWriteHandler_twoInstances_appliesEachEventOnce() throws SQLException {
        Processor<OrderFixture.Event> shared = customers.shareBy(database);
        try (Subscription one = intoSql(shared, database, this::count);
                Subscription two = intoSql(shared, database, this::count)) {
            for (int round = 1; round <= 8; round++) {
                awaitPast(round % 2 == 0 ? one : two, place(16));
                assertCounted(16 * round);
            }
        }
    }

    @Test
    void deadlockedParallelTransactions_eventuallyComplete() throws SQLException {
        for (int i = 0; i < CUSTOMERS; i++) {
            TestDatabases.run(database, "INSERT INTO customers VALUES ('c-%d', 0)".formatted(i));
        }
        customers.rebuild(database, _ -> {}); // accepts the initial rows
        List<Appended> stored = List.of();
        for (int i = 0; i < 10; i++) {
            stored = place(16);
        }
        try (Subscription running = intoSql(customers.parallel(4), database, this::add)) {
            awaitPast(running, stored);
        }
        assertCounted(160);
    }

    /** PostgreSQL aborts a transaction at its first error; the other databases do not. */
    @Test
    void sqlErrorSwallowedByHandler_losesNoEvent() throws SQLException {
        List<Appended> stored = place(2);
        try (Subscription running =
                intoSql(
                        customers,
                        database,
                        (transaction, events) -> {
                            for (Recorded<OrderFixture.Event> order : events) {
                                try {
                                    update(
                                            transaction,
                                            "INSERT INTO customers VALUES (?, 1)",
                                            customer(order));
                                } catch (SQLException e) {
                                    assertThat(e.getSQLState()).startsWith("23");
                                }
                            }
                        })) {
            ProcessorTest.awaitHandledOrParked(running, stored);
        }
        int parked = customers.parked(database).list().size();
        assertThat(parked).isEqualTo(kind.equals("PostgreSQL") ? CUSTOMERS : 0);
        assertThat(number("SELECT COUNT(*) FROM customers")).isEqualTo(CUSTOMERS);
    }

    @Test
    void databaseFailsForAllEvents_parksNothing() throws Exception {
        TestDatabases.run(database, "ALTER TABLE customers RENAME TO elsewhere");
        AtomicBoolean isEmpty = new AtomicBoolean();
        AtomicInteger refused = new AtomicInteger();
        DataSource pool =
                FaultyDatabase.before(
                        database,
                        () -> {
                            if (isEmpty.get()) {
                                refused.incrementAndGet();
                                throw new SQLException("the pool is empty"); // without a SQLSTATE
                            }
                            return true;
                        });
        AtomicInteger attempts = new AtomicInteger();
        SqlHandler<OrderFixture.Event> handler =
                (transaction, events) -> {
                    attempts.incrementAndGet();
                    count(transaction, events);
                };
        Processor<OrderFixture.Event> unlisted =
                customers.tables(TestDatabases.emptyTable(database));
        try (Subscription running = intoSql(unlisted.retry(0, Duration.ZERO), pool, handler)) {
            List<Appended> stored = place(4);
            ProcessorTest.await(() -> attempts.get() > 20);
            isEmpty.set(true);
            ProcessorTest.await(() -> refused.get() > 20);
            isEmpty.set(false);
            TestDatabases.run(database, "ALTER TABLE elsewhere RENAME TO customers");
            awaitPast(running, stored);
        }
        assertCounted(4);
    }

    /** H2 and MariaDB commit implicitly at {@code CREATE TABLE}. */
    @Test
    void handlerThatCreatesTables_losesNoEventWhenItFails() throws SQLException {
        AtomicInteger failures = new AtomicInteger();
        List<Appended> stored = place(4);
        try (Subscription running =
                intoSql(
                        customers.retry(9, Duration.ofMillis(1)),
                        database,
                        (transaction, events) -> {
                            update(
                                    transaction,
                                    "CREATE TABLE IF NOT EXISTS mails (name VARCHAR(64))");
                            count(transaction, events);
                            if (failures.getAndIncrement() % 2 == 0) {
                                throw new IllegalStateException("no mail today");
                            }
                        })) {
            awaitPast(running, stored);
        }
        assertCounted(4);
    }

    /** The timeouts bound how long a crashed machine's transaction holds its locks. */
    @Test
    void transactions_haveTimeouts_andRestoreConnectionSettings() throws SQLException {
        String limit =
                switch (kind) {
                    case "PostgreSQL" ->
                            "SELECT setting FROM pg_settings WHERE name ="
                                    + " 'idle_in_transaction_session_timeout'";
                    case "MariaDB", "MySQL" -> "SELECT 1000 * @@wait_timeout";
                    default -> "SELECT 30000";
                };
        Queue<Connection> free = new ConcurrentLinkedQueue<>();
        List<Long> limits = new CopyOnWriteArrayList<>();
        Subscription running =
                intoSql(
                        customers,
                        FaultyDatabase.pool(database, free),
                        (transaction, _) -> {
                            limits.add(number(transaction, limit));
                            limits.add((long) transaction.getNetworkTimeout());
                        });
        try (running) {
            awaitPast(running, place(1));
        }
        running.join();
        assertThat(limits).first().isEqualTo(30_000L);
        assertThat(limits).last().isEqualTo(kind.equals("H2") ? 0L : 30_000L);
        assertThat(free).isNotEmpty();
        for (Connection returned : free) {
            try (returned) {
                assertThat(returned.getNetworkTimeout()).isZero();
                assertThat(returned.getAutoCommit()).isTrue();
                if (!kind.equals("H2")) {
                    assertThat(number(returned, limit)).isNotEqualTo(30_000);
                }
            }
        }
    }

    /** The first instance freezes inside a transaction, as if its machine had crashed. */
    @Test
    void abandonedTransaction_isEndedByTheDatabase() throws Exception {
        assumeTrue(!kind.equals("H2"), "not applicable to " + kind);
        if (database instanceof PGSimpleDataSource postgres) { // the default of Amazon RDS
            postgres.setOptions("-c idle_in_transaction_session_timeout=1d");
        }
        CountDownLatch isLost = new CountDownLatch(1);
        CountDownLatch isBack = new CountDownLatch(1);
        Processor<OrderFixture.Event> limited = customers.timeLimit(Duration.ofSeconds(2));
        List<Appended> stored = place(4);
        Subscription lost =
                intoSql(
                        limited,
                        database,
                        (transaction, events) -> {
                            count(transaction, events);
                            isLost.countDown();
                            isBack.await();
                        });
        try (lost) {
            isLost.await();
            try (Subscription other = intoSql(limited, database, this::count)) {
                awaitPast(other, stored);
            }
        } finally {
            isBack.countDown();
        }
        lost.join();
        assertCounted(4);
    }

    /** Simulates a database failover: open connections go silent, and new connections work. */
    @Test
    void silentConnection_isReplaced() throws Exception {
        assumeTrue(kind.equals("PostgreSQL"), "not applicable to " + kind);
        PGSimpleDataSource direct = (PGSimpleDataSource) database;
        try (FaultyProxy proxy =
                new FaultyProxy(
                        new InetSocketAddress(
                                InetAddress.getLoopbackAddress(), direct.getPortNumbers()[0]))) {
            PGSimpleDataSource balanced = new PGSimpleDataSource();
            balanced.setURL(
                    "jdbc:postgresql://%s/postgres?user=postgres&loginTimeout=5"
                            .formatted(proxy.address()));
            AtomicBoolean isReplaced = new AtomicBoolean();
            try (Subscription running =
                    intoSql(
                            customers.timeLimit(Duration.ofSeconds(2)),
                            balanced,
                            (transaction, events) -> {
                                if (!isReplaced.getAndSet(true)) {
                                    proxy.silence();
                                }
                                count(transaction, events);
                            })) {
                awaitPast(running, place(4));
            }
        }
        assertCounted(4);
    }

    private List<Appended> placeOne() {
        return List.of(
                orders.append(
                        "a",
                        ExpectedVersion.any(),
                        new OrderFixture.Placed("c", BigDecimal.TEN, "EUR")));
    }

    @Test
    void handlerSlowerThanTimeout_isRetriedWithLongerTimeout() throws SQLException {
        assumeTrue(!kind.equals("H2"), "not applicable to " + kind);
        try (Subscription running =
                intoSql(
                        customers.timeLimit(Duration.ofSeconds(1)),
                        database,
                        (transaction, events) -> {
                            TimeUnit.MILLISECONDS.sleep(1500);
                            count(transaction, events);
                        })) {
            awaitPast(running, placeOne());
        }
        assertThat(number("SELECT orders FROM customers")).isOne();
    }

    /** In H2 and MariaDB a deadlock rolls back, and the handler may swallow the error. */
    @Test
    void rollbackInsideHandler_isDetectedAndRetried() throws SQLException {
        assumeTrue(!kind.equals("PostgreSQL"), "not applicable to " + kind);
        AtomicBoolean wasVictim = new AtomicBoolean();
        try (Subscription running =
                intoSql(
                        customers,
                        database,
                        (transaction, events) -> {
                            count(transaction, events);
                            if (!wasVictim.getAndSet(true)) {
                                transaction.rollback();
                            }
                        })) {
            awaitPast(running, place(2));
        }
        assertCounted(2);
    }

    @Test
    void serialNumbersAssignedByHandler_areUniqueUnderRepeatableRead() throws SQLException {
        TestDatabases.run(database, "CREATE TABLE invoices (serial INT)");
        DataSource pool = FaultyDatabase.isolated(database, Connection.TRANSACTION_REPEATABLE_READ);
        SqlHandler<OrderFixture.Event> handler =
                (transaction, _) -> {
                    long last = number(transaction, "SELECT MAX(serial) FROM invoices");
                    TimeUnit.MILLISECONDS.sleep(
                            20); // lets the other instance start its transaction
                    update(transaction, "INSERT INTO invoices VALUES (?)", last + 1);
                };
        try (Subscription one = intoSql(customers.share(0, 2), pool, handler);
                var _ = intoSql(customers.share(1, 2), pool, handler)) {
            awaitPast(one, place(32));
        }
        assertThat(number("SELECT MAX(serial) FROM invoices"))
                .isEqualTo(number("SELECT COUNT(*) FROM invoices"));
    }

    @Test
    void parkedEvent_retriedTwiceConcurrently_isAppliedOnce() throws Exception {
        AtomicBoolean isFixed = new AtomicBoolean();
        CountDownLatch isHandling = new CountDownLatch(1);
        ParkedEvents parked = customers.parked(database);
        try (Subscription running =
                intoSql(
                        customers,
                        database,
                        (transaction, events) -> {
                            update(
                                    transaction,
                                    "CREATE TABLE IF NOT EXISTS mails (name VARCHAR(64))");
                            if (!isFixed.get()) {
                                throw new IllegalStateException(
                                        "wrapped", new NoSuchElementException());
                            }
                            count(transaction, events);
                            isHandling.countDown();
                            TimeUnit.MILLISECONDS.sleep(300);
                        })) {
            assertThat(running.awaitPast(placeOne().getFirst(), TIMEOUT)).isFalse();
            parked.retry("a");
            ProcessorTest.await(() -> parked.list().getFirst().reason() != null);
            assertThat(parked.list().getFirst().reason())
                    .isEqualTo(
                            "java.lang.IllegalStateException: wrapped; caused by"
                                    + " java.util.NoSuchElementException");
            isFixed.set(true);
            parked.retry("a");
            isHandling.await();
            parked.retry("a");
            ProcessorTest.await(() -> parked.list().isEmpty());
        }
        assertThat(number("SELECT orders FROM customers")).isOne();
    }

    @Test
    void errorWithoutSqlState_inSingleStream_isRetriedInsteadOfParked() throws SQLException {
        AtomicBoolean isFixed = new AtomicBoolean();
        try (Subscription running =
                intoSql(
                        customers,
                        database,
                        (transaction, events) -> {
                            if (!isFixed.get()) {
                                throw new SQLException("größe");
                            }
                            count(transaction, events);
                        })) {
            List<Appended> stored = place(1);
            ProcessorTest.await(() -> running.state().reason().contains("größe"));
            isFixed.set(true);
            awaitPast(running, stored);
            ProcessorTest.await(() -> running.state().status() == Subscription.Status.RUNNING);
        }
        assertCounted(1);
    }

    @Test
    void commitWithUnknownOutcome_appliesEachEventOnce() throws SQLException {
        DataSource breaking = FaultyDatabase.of(database, new Random(7));
        List<Appended> stored = place(8);
        try (Subscription running = intoSql(customers, breaking, this::count)) {
            awaitPast(running, stored);
        }
        assertCounted(8);
    }

    @Test
    void lockTimeouts_parkNothing() throws SQLException {
        assumeTrue(kind.equals("PostgreSQL"), "not applicable to " + kind);
        AtomicInteger attempts = new AtomicInteger();
        SqlHandler<OrderFixture.Event> impatient =
                (transaction, events) -> {
                    if (attempts.incrementAndGet() < 12) {
                        update(transaction, "SET LOCAL statement_timeout = 20");
                    }
                    count(transaction, events);
                };
        List<Appended> stored = place(2);
        try (Connection other = database.getConnection()) {
            other.setAutoCommit(false);
            update(other, "LOCK TABLE customers IN EXCLUSIVE MODE");
            try (Subscription running = intoSql(customers, database, impatient)) {
                ProcessorTest.await(() -> attempts.get() >= 12);
                other.commit();
                awaitPast(running, stored);
            }
        }
        assertCounted(2);
    }

    @Test
    void parallelSerializableTransactions_applyEachEventOnce() throws SQLException {
        assumeTrue(kind.equals("PostgreSQL"), "not applicable to " + kind);
        for (int i = 0; i < CUSTOMERS; i++) {
            TestDatabases.run(database, "INSERT INTO customers VALUES ('c-%d', 1)".formatted(i));
        }
        customers.rebuild(database, _ -> {}); // accepts the initial rows
        List<Appended> stored = place(16);
        Processor<OrderFixture.Event> serializable =
                customers.parallel(4).isolation(Connection.TRANSACTION_SERIALIZABLE);
        try (Subscription running = intoSql(serializable, database, this::count)) {
            awaitPast(running, stored);
        }
        assertCounted(17);
    }

    @Test
    void userCannotCreateTables_errorListsSetupStatements() throws SQLException {
        assumeTrue(kind.equals("PostgreSQL"), "not applicable to " + kind);
        TestDatabases.run(
                database,
                "DROP ROLE IF EXISTS clerk; CREATE ROLE clerk LOGIN;"
                        + " GRANT SELECT, INSERT, UPDATE ON customers TO clerk;"
                        + " GRANT USAGE ON SCHEMA public TO clerk");
        PGSimpleDataSource clerk = new PGSimpleDataSource();
        clerk.setURL(((PGSimpleDataSource) database).getURL());
        clerk.setUser("clerk");
        Processor<OrderFixture.Event> shared = customers.shareBy(clerk);
        IllegalStateException refused =
                assertThrows(
                        IllegalStateException.class, () -> intoSql(shared, clerk, this::count));
        assertThat(refused).hasMessageContaining("permission denied for schema public");
        String statements =
                String.valueOf(refused.getMessage()).replaceFirst("(?s).*?: (?=CREATE)", "");
        TestDatabases.run(database, statements.replace("…", "clerk"));
        try (Subscription running = intoSql(shared, clerk, this::count)) {
            awaitPast(running, place(1));
        }
        assertCounted(1);
    }

    /**
     * Creates a schema with the table {@code visits}, and returns the statement that selects it.
     */
    private String createTenant() throws SQLException {
        boolean isMySql = kind.equals("MariaDB") || kind.equals("MySQL");
        TestDatabases.run(database, "DROP SCHEMA IF EXISTS tenant" + (isMySql ? "" : " CASCADE"));
        TestDatabases.run(database, "CREATE SCHEMA tenant");
        TestDatabases.run(database, "CREATE TABLE tenant.visits (events INT)");
        return isMySql
                ? "USE tenant"
                : kind.equals("H2") ? "SET SCHEMA tenant" : "SET search_path = tenant";
    }

    @ParameterizedTest
    @CsvSource({"SET, false", "SET, true", "SET LOCAL, true"})
    void handlerAndCleanerThatChangeTheSchema_keepTheirCheckpoints(String set, boolean hasTables)
            throws SQLException {
        assumeTrue(set.equals("SET") || kind.equals("PostgreSQL"), "not applicable to " + kind);
        String change = createTenant().replace("SET", set);
        Queue<Connection> free = new ConcurrentLinkedQueue<>();
        DataSource pool = FaultyDatabase.pool(database, free);
        if (hasTables) {
            DataSource tenant = FaultyDatabase.initialized(database, change.replace(set, "SET"));
            customers.tables("visits").rebuild(tenant, _ -> {});
        }
        AtomicBoolean hasFailed = new AtomicBoolean();
        Subscription running =
                intoSql(
                        customers,
                        pool,
                        (transaction, events) -> {
                            update(transaction, change);
                            update(transaction, "INSERT INTO visits VALUES (?)", events.size());
                            if (!hasFailed.getAndSet(true)) {
                                throw new IllegalStateException("the first call fails");
                            }
                        });
        try (running) {
            awaitPast(running, place(2));
            customers.rebuild(
                    pool,
                    transaction -> {
                        update(transaction, change);
                        update(transaction, "DELETE FROM visits");
                    });
            awaitPast(running, place(2));
        }
        running.join();
        assertThat(number("SELECT SUM(events) FROM tenant.visits")).isEqualTo(4 * CUSTOMERS);
        assertThat(number("SELECT SUM(next_sequence) FROM sierra_positions"))
                .isEqualTo(4 * CUSTOMERS);
        assertThat(free).isNotEmpty();
        for (Connection returned : free) {
            try (returned) {
                assertThat(number(returned, "SELECT COUNT(*) FROM customers")).isZero();
            }
        }
    }

    /** JPA writes its changes during the commit. */
    @Test
    void searchPathOfHandler_lastsUntilCommit() throws SQLException {
        assumeTrue(kind.equals("PostgreSQL"), "not applicable to " + kind);
        String change = createTenant() + ", public";
        TestDatabases.run(database, "CREATE TABLE tenant.customers (LIKE customers)");
        try (Subscription running =
                intoSql(
                        customers,
                        database,
                        (transaction, events) -> {
                            update(transaction, change);
                            count(transaction, events);
                        })) {
            awaitPast(running, place(1));
        }
        assertThat(number("SELECT SUM(orders) FROM tenant.customers")).isEqualTo(CUSTOMERS);
    }

    @Test
    void droppedTables_areNotCreatedAgain_whileTheProcessorRuns() throws SQLException {
        try (Subscription running = intoSql(customers, database, this::count)) {
            awaitPast(running, place(1));
            TestDatabases.run(database, "ALTER TABLE sierra_positions RENAME TO saved_positions");
            TestDatabases.run(database, "ALTER TABLE sierra_parked RENAME TO saved_parked");
            List<Appended> later = place(1);

            assertThat(customers.parked(database).list()).isEmpty();
            assertThatThrownBy(() -> number("SELECT COUNT(*) FROM sierra_positions"))
                    .isInstanceOf(SQLException.class);
            ProcessorTest.await(() -> running.state().reason().contains("migration tool"));

            TestDatabases.run(database, "ALTER TABLE saved_positions RENAME TO sierra_positions");
            TestDatabases.run(database, "ALTER TABLE saved_parked RENAME TO sierra_parked");
            awaitPast(running, later);
        }
        assertCounted(2);
    }

    @Test
    void startAndRebuild_doNotCreateTheDroppedTablesOfARunningProcessor() throws SQLException {
        try (var _ =
                orders.processor("other", 1)
                        .tables(TestDatabases.emptyTable(database))
                        .intoSql(database, (_, _) -> {})) {
            TestDatabases.run(database, "DROP TABLE sierra_positions");

            assertThatThrownBy(() -> customers.rebuild(database, _ -> fail("must not clear")))
                    .hasMessageContaining("migration tool");
            assertThatThrownBy(() -> customers.intoSql(database, (_, _) -> {}))
                    .hasMessageContaining("migration tool");
        }
    }

    @Test
    void rebuild_createsDroppedTables_afterTheProcessorsAreClosed() throws SQLException {
        Subscription closed = customers.intoSql(database, (_, _) -> {});
        closed.close();
        closed.join();
        TestDatabases.run(database, "DROP TABLE sierra_positions");

        customers.rebuild(database, _ -> {});

        assertThat(number("SELECT SUM(next_sequence) FROM sierra_positions")).isZero();
    }

    @Test
    void unsupportedDatabase_isRejectedWithItsProductName() {
        DataSource oracle = FaultyDatabase.called("Oracle", database);
        assertThatThrownBy(() -> intoSql(customers, oracle, this::count))
                .hasMessageContaining("Oracle is not supported");
    }
}
