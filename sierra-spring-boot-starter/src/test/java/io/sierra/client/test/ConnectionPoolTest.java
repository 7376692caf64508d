package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import com.zaxxer.hikari.HikariDataSource;
import io.sierra.client.Appended;
import io.sierra.client.Processor;
import io.sierra.client.Processor.SqlHandler;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.spring.SpringTransactions;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;
import org.springframework.transaction.PlatformTransactionManager;

/** Tests projections on a HikariCP pool of one PostgreSQL connection. */
@SystemTest
class ConnectionPoolTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private final DataSource database = TestDatabases.open("PostgreSQL");
    private final HikariDataSource pool = new HikariDataSource();
    private final SierraClient client = TestStore.open(/* nodes= */ null);
    private final TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
    private final Processor<OrderFixture.Event> payments =
            orders.processor("payments", 1).tables("payments");
    private final SqlHandler<OrderFixture.Event> handler =
            (transaction, events) -> {
                try (Statement statement = transaction.createStatement()) {
                    statement.execute("INSERT INTO payments VALUES (" + events.size() + ")");
                }
            };

    ConnectionPoolTest() throws IOException, SQLException {}

    @BeforeEach
    void open() throws SQLException {
        TestDatabases.run(database, "CREATE TABLE payments (events INT)");
        pool.setDataSource(database);
        pool.setMaximumPoolSize(1);
    }

    @AfterEach
    void close() {
        client.close();
        pool.close();
    }

    private Appended pay() {
        return orders.append("order-1", ExpectedVersion.any(), new OrderFixture.Paid("p"));
    }

    private void assertCounted(int events) {
        assertThat(
                        JdbcClient.create(database)
                                .sql("SELECT SUM(events) FROM payments")
                                .query()
                                .singleValue())
                .isEqualTo((long) events);
    }

    private Subscription start(String transactions) {
        return switch (transactions) {
            case "JDBC" -> payments.intoSql(pool, handler);
            case "Spring" -> start(new JdbcTransactionManager(pool));
            default -> start(jpa());
        };
    }

    private Subscription start(PlatformTransactionManager manager) {
        return payments.intoSql(new SpringTransactions(pool, manager), handler);
    }

    private JpaTransactionManager jpa() {
        var jpa = new LocalContainerEntityManagerFactoryBean();
        jpa.setDataSource(pool);
        jpa.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
        jpa.setManagedTypes(PersistenceManagedTypes.of());
        jpa.afterPropertiesSet();
        return new JpaTransactionManager(Objects.requireNonNull(jpa.getObject()));
    }

    /** Simulates a switchover: the open connection stays alive, but only new ones can write. */
    private void demote() throws SQLException {
        TestDatabases.run(pool, "SET default_transaction_read_only = on");
    }

    @ParameterizedTest
    @ValueSource(strings = {"JDBC", "Spring", "JPA"})
    void readOnlyConnection_isReplaced(String transactions) throws SQLException {
        Subscription running = start(transactions);
        assertThat(running.awaitPast(pay(), TIMEOUT)).isTrue();

        demote();

        assertThat(running.awaitPast(pay(), TIMEOUT)).as("%s", running.state()).isTrue();
        assertCounted(2);
    }

    /** An idle instance would otherwise keep reading the checkpoints of the former primary. */
    @Test
    void readOnlyConnection_isReplaced_whileTheProcessorIsIdle() throws SQLException {
        assertThat(start("JDBC").awaitPast(pay(), TIMEOUT)).isTrue();

        demote();

        var readOnly = JdbcClient.create(pool).sql("SHOW transaction_read_only");
        await().atMost(TIMEOUT).until(() -> readOnly.query().singleValue().equals("off"));
    }

    @Test
    void awaitPast_ofManyRequests_doesNotStarveTheProjection() throws Exception {
        Subscription owner = start("JDBC");
        Subscription other = payments.share(999, 1000).intoSql(pool, handler);
        List<Callable<Boolean>> requests = new ArrayList<>();
        for (int i = 0; i < 12; i++) {
            requests.add(() -> owner.awaitPast(pay(), TIMEOUT));
            requests.add(() -> other.awaitPast(pay(), TIMEOUT));
        }
        try (ExecutorService threads = Executors.newCachedThreadPool()) {
            assertThat(threads.invokeAll(requests)).allMatch(Future::resultNow);
        }
        assertCounted(requests.size());
    }

    @Test
    void awaitPast_whileRequestsHoldAllConnections_timesOut() throws SQLException {
        Subscription owner = start("JDBC");
        Subscription other = payments.share(999, 1000).intoSql(pool, handler);
        Appended paid;
        try (Connection _ = pool.getConnection()) {
            paid = pay();
            assertTimeoutPreemptively(
                    TIMEOUT,
                    () -> {
                        assertThat(owner.awaitPast(paid, Duration.ofMillis(100))).isFalse();
                        assertThat(other.awaitPast(paid, Duration.ofMillis(100))).isFalse();
                    });
        }
        assertThat(other.awaitPast(paid, TIMEOUT)).isTrue();
        assertCounted(1);
    }
}
