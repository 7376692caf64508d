package io.sierra.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.sierra.client.Appended;
import io.sierra.client.Recorded;
import io.sierra.client.Subscription.Status;
import io.sierra.client.test.TestDatabases;
import io.sierra.spring.ShopEvent.Placed;
import io.sierra.testing.SystemTest;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jooq.DSLContext;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcClientAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.JdbcTemplateAutoConfiguration;
import org.springframework.boot.jooq.autoconfigure.JooqAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.transaction.autoconfigure.TransactionAutoConfiguration;
import org.springframework.boot.transaction.autoconfigure.TransactionManagerCustomizationAutoConfiguration;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;

@SystemTest
class ProjectionTest extends AbstractStarterTest {
    private final DataSource database = TestDatabases.open("PostgreSQL");
    private final JdbcClient sql = JdbcClient.create(database);
    private final ApplicationContextRunner withJdbc =
            application
                    .withBean(DataSource.class, () -> database)
                    .withPropertyValues("sierra.processors.retry-pause=1ms")
                    .withConfiguration(
                            AutoConfigurations.of(
                                    DataSourceTransactionManagerAutoConfiguration.class,
                                    TransactionAutoConfiguration.class,
                                    JdbcTemplateAutoConfiguration.class,
                                    JdbcClientAutoConfiguration.class));

    static class JoiningProjection {
        final List<String> streams = new CopyOnWriteArrayList<>();

        @Projection(name = "joining", tables = "orders")
        void on(Recorded<ShopEvent> event) {
            streams.add(event.stream());
        }
    }

    @Test
    void projection_replaysStreamsInTheOrderOfTheirAppends() {
        List<String> streams = IntStream.range(0, 50).mapToObj(i -> "order-" + i).toList();
        List<Appended> all =
                streams.stream().map(stream -> append(stream, new Placed("c", 1))).toList();
        withJdbc.withBean(JoiningProjection.class)
                .run(context -> {
                    awaitPast(context, "joining", all.getLast());
                    assertThat(context.getBean(JoiningProjection.class).streams).isEqualTo(streams);
                });
    }

    @Entity(name = "sales")
    static class Sale {
        @Id String stream = "";
    }

    /** Writes through JPA, JdbcClient and jOOQ, and then fails on its first two calls. */
    static class MultiLibraryProjection {
        private final AtomicInteger calls = new AtomicInteger();
        private final EntityManager entities;
        private final JdbcClient jdbc;
        private final DSLContext jooq;

        MultiLibraryProjection(EntityManager entities, JdbcClient jdbc, DSLContext jooq) {
            this.entities = entities;
            this.jdbc = jdbc;
            this.jooq = jooq;
        }

        @Transactional(isolation = Isolation.SERIALIZABLE)
        @Projection(name = "客户", tables = "sales")
        void on(Recorded<Placed> stored) throws IOException {
            Sale sale = new Sale();
            sale.stream = stored.stream();
            entities.persist(sale);
            entities.flush();
            jdbc.sql("INSERT INTO sales VALUES (current_setting('transaction_isolation'))")
                    .update();
            jooq.execute("INSERT INTO sales VALUES ('jOOQ')");
            if (calls.incrementAndGet() < 3) {
                throw new IOException("Spring would commit after a checked exception");
            }
        }
    }

    static class OrdersProjection {
        final Set<String> streams = ConcurrentHashMap.newKeySet();
        private final JdbcClient jdbc;

        OrdersProjection(JdbcClient jdbc) {
            this.jdbc = jdbc;
        }

        @Projection(name = "orders", tables = "orders", streams = "order-", byPartition = true)
        void on(Recorded<Placed> stored) {
            streams.add(stored.stream());
            jdbc.sql("INSERT INTO orders VALUES (?)").param(stored.stream()).update();
        }
    }

    record OrdersWithAmounts(JdbcClient jdbc) {
        @Projection(name = "orders", version = 2, tables = "orders_2", streams = "order-")
        void on(Recorded<Placed> stored) {
            jdbc.sql("INSERT INTO orders_2 VALUES (?, ?)")
                    .params(stored.stream(), stored.event().cents())
                    .update();
        }
    }

    static class BatchProjection {
        final List<Integer> sizes = new CopyOnWriteArrayList<>();

        @Projection(name = "batches", tables = "orders")
        void on(List<Recorded<ShopEvent>> events) {
            sizes.add(events.size());
        }
    }

    ProjectionTest() throws IOException, SQLException {}

    @BeforeEach
    void createTables() throws SQLException {
        TestDatabases.run(
                database,
                "CREATE TABLE sales (stream TEXT); CREATE TABLE orders (stream TEXT); CREATE TABLE"
                        + " orders_2 (stream TEXT, cents INT)");
    }

    private List<Appended> place(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> append("order-" + i, new Placed("c", 2)))
                .toList();
    }

    private int number(String query) {
        return sql.sql(query).query(Integer.class).single();
    }

    @Test
    void jpaJdbcClientAndJooq_takePartInTheTransaction() {
        withJdbc.withConfiguration(
                        AutoConfigurations.of(
                                HibernateJpaAutoConfiguration.class, JooqAutoConfiguration.class))
                .withBean(
                        PersistenceManagedTypes.class,
                        () -> PersistenceManagedTypes.of(Sale.class.getName()))
                .withUserConfiguration(MultiLibraryProjection.class)
                .run(context -> awaitPast(context, "客户", append("größe", new Placed("c", 1))));
        assertThat(sql.sql("SELECT stream FROM sales").query(String.class).list())
                .containsExactlyInAnyOrder("größe", "serializable", "jOOQ");
    }

    /** Reads a row and then writes it, which loses updates at a lower isolation level. */
    static class CountingProjection {
        private final JdbcClient jdbc;

        CountingProjection(JdbcClient jdbc) {
            this.jdbc = jdbc;
        }

        @Transactional(isolation = Isolation.SERIALIZABLE)
        @Projection(name = "counter", tables = "sales", parallel = 4)
        void on(Placed placed) {
            jdbc.sql("INSERT INTO sales VALUES (current_setting('transaction_isolation'))")
                    .update();
            int events = jdbc.sql("SELECT events FROM counter").query(Integer.class).single();
            jdbc.sql("UPDATE counter SET events = ?").param(events + 1).update();
        }
    }

    @Test
    void isolationLevel_holdsBehindPgBouncer() throws IOException, SQLException {
        DataSource pooler = TestDatabases.open("PgBouncer");
        TestDatabases.run(
                database,
                "CREATE TABLE counter AS SELECT 0 AS events; CREATE TABLE sales (stream TEXT)");
        List<Appended> placed = place(100);
        withJdbc.withBean("pooler", DataSource.class, () -> pooler, bean -> bean.setPrimary(true))
                .withUserConfiguration(CountingProjection.class)
                .run(context ->
                        placed.forEach(appended -> awaitPast(context, "counter", appended)));
        assertThat(sql.sql("SELECT DISTINCT stream FROM sales").query(String.class).list())
                .containsExactly("serializable");
        assertThat(number("SELECT events FROM counter")).isEqualTo(100);
    }

    @Test
    void twoInstances_shareTheWork() {
        var instance = withJdbc.withUserConfiguration(OrdersProjection.class);
        AtomicInteger placed = new AtomicInteger();
        instance.run(one ->
                instance.run(two -> {
                    await().atMost(TIMEOUT)
                            .until(() -> {
                                Set<String> ofOne = one.getBean(OrdersProjection.class).streams;
                                Set<String> ofTwo = two.getBean(OrdersProjection.class).streams;
                                ofOne.clear();
                                ofTwo.clear();
                                place(8).forEach(appended -> awaitPast(two, "orders", appended));
                                placed.addAndGet(8);
                                return !ofOne.isEmpty()
                                        && !ofTwo.isEmpty()
                                        && ofOne.size() + ofTwo.size() == 8;
                            });
                }));
        assertThat(number("SELECT COUNT(*) FROM orders")).isEqualTo(placed.get());
    }

    @Test
    void newVersion_replaysIntoItsOwnTable_alongsideOldRelease() {
        withJdbc.withUserConfiguration(OrdersProjection.class)
                .run(oldRelease -> {
                    place(5).forEach(appended -> awaitPast(oldRelease, "orders", appended));
                    withJdbc.withUserConfiguration(OrdersWithAmounts.class)
                            .run(newRelease -> {
                                for (Appended appended : place(5)) {
                                    awaitPast(oldRelease, "orders", appended);
                                    awaitPast(newRelease, "orders", appended);
                                }
                            });
                });
        assertThat(number("SELECT COUNT(*) FROM orders")).isEqualTo(10);
        assertThat(number("SELECT SUM(cents) FROM orders_2")).isEqualTo(20);
    }

    @Test
    void listParameter_receivesBatches_andResumesAfterContextRestart() {
        ShopEvent[] many =
                IntStream.range(0, 1_200)
                        .mapToObj(i -> new Placed("c", i))
                        .toArray(ShopEvent[]::new);
        withJdbc.withUserConfiguration(BatchProjection.class)
                .run(context -> {
                    context.stop();
                    assertThat(statusOf(context, "batches")).isEqualTo(Status.ENDED);
                    Appended last = append("a", many);
                    context.start();
                    awaitPast(context, "batches", last);
                    List<Integer> sizes = context.getBean(BatchProjection.class).sizes;
                    assertThat(sizes.stream().mapToInt(size -> size).sum()).isEqualTo(1_200);
                    assertThat(sizes).anyMatch(size -> size > 1);
                    assertThat(context.getBean(Processors.class).getPhase())
                            .isLessThan(WebServerApplicationContext.START_STOP_LIFECYCLE_PHASE);
                });
    }

    private static Status statusOf(ApplicationContext context, String name) {
        return Objects.requireNonNull(context.getBean(Processors.class).states().get(name))
                .status();
    }

    record SlowProjection(JdbcClient jdbc) {
        @Projection(name = "slow", tables = "orders")
        void on(ShopEvent event) throws InterruptedException {
            Thread.sleep(1_100);
            jdbc.sql("INSERT INTO orders VALUES ('late')").update();
        }
    }

    @Test
    void slowHandler_isNotAbortedBySpringDefaultTransactionTimeout() {
        withJdbc.withPropertyValues("spring.transaction.default-timeout=1s")
                .withConfiguration(
                        AutoConfigurations.of(
                                TransactionManagerCustomizationAutoConfiguration.class))
                .withUserConfiguration(SlowProjection.class)
                .run(context -> {
                    assertThat(context.getBean(JdbcTransactionManager.class).getDefaultTimeout())
                            .isOne();
                    awaitPast(context, "slow", append("a", new Placed("c", 1)));
                });
        assertThat(number("SELECT COUNT(*) FROM orders")).isOne();
    }

    @Test
    void transactionManagerOfOtherDatabase_isRejected() {
        withJdbc.withBean(
                        JdbcTransactionManager.class,
                        () -> new JdbcTransactionManager(new DelegatingDataSource(database)))
                .withUserConfiguration(BatchProjection.class)
                .run(context ->
                        assertThat(context)
                                .getFailure()
                                .rootCause()
                                .hasMessageContaining("does not manage the transactions"));
    }
}
