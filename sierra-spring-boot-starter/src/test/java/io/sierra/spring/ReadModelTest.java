package io.sierra.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.sierra.client.Appended;
import io.sierra.client.CommandId;
import io.sierra.client.Deletion;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription.State;
import io.sierra.client.Subscription.Status;
import io.sierra.spring.BeanInjectionTest.DeciderBeans;
import io.sierra.spring.BeanInjectionTest.Shop;
import io.sierra.spring.ShopEvent.Placed;
import io.sierra.testing.SystemTest;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import javax.sql.DataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.AbstractApplicationContextRunner;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.boot.test.context.runner.WebApplicationContextRunner;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabase;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseBuilder;
import org.springframework.jdbc.datasource.embedded.EmbeddedDatabaseType;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;

/** Tests the life of projections and reactions with an in-memory database. */
class ReadModelTest extends AbstractStarterTest {
    @AutoClose("shutdown")
    private final EmbeddedDatabase database =
            new EmbeddedDatabaseBuilder()
                    .setType(EmbeddedDatabaseType.H2)
                    .setName(UUID.randomUUID().toString())
                    .build();

    private final JdbcClient sql = JdbcClient.create(database);
    private final ApplicationContextRunner withJdbc =
            application
                    .withBean(
                            DataSource.class, () -> database, bean -> bean.setDestroyMethodName(""))
                    .withBean(JdbcClient.class, () -> sql)
                    .withConfiguration(
                            AutoConfigurations.of(
                                    DataSourceTransactionManagerAutoConfiguration.class,
                                    ApplicationAvailabilityAutoConfiguration.class));

    @Entity(name = "totals")
    static class Total {
        @Id String stream = "";
        int cents;
    }

    /** Adds odd amounts with JPA, and even amounts with SQL. */
    record MixedProjection(EntityManager entities, JdbcClient jdbc) {
        @Projection(name = "mixed", tables = "totals")
        void on(Recorded<Placed> stored) {
            int cents = stored.event().cents();
            if (cents % 2 == 0) {
                jdbc.sql("UPDATE totals SET cents = cents + ?").param(cents).update();
                return;
            }
            Total total = entities.find(Total.class, stored.stream());
            if (total == null) {
                total = new Total();
                total.stream = stored.stream();
                entities.persist(total);
            }
            total.cents += cents;
        }
    }

    static class TotalProjection {
        final Semaphore permits = new Semaphore(1_000);
        private final JdbcClient jdbc;

        TotalProjection(JdbcClient jdbc) {
            this.jdbc = jdbc;
        }

        @Projection(name = "totals", tables = "totals", requiredForReadiness = true)
        void on(Placed placed) {
            permits.acquireUninterruptibly();
            jdbc.sql("INSERT INTO totals VALUES ('', ?)").param(placed.cents()).update();
        }

        @OnRebuild("totals")
        void clear() {
            jdbc.sql("DELETE FROM totals").update();
        }
    }

    static class Mailer {
        final List<String> streams = new CopyOnWriteArrayList<>();

        @Reaction(name = "${shop.name:mails}", streams = "${shop.prefix}", startFromNow = true)
        void on(Recorded<Placed> stored) {
            streams.add(stored.stream());
        }
    }

    static class ExpiryHandlers {
        @Projection(name = "strict projection", tables = "totals")
        void strictProjection(Placed placed) {}

        @Reaction(name = "strict reaction")
        void strictReaction(Placed placed) {}

        @Projection(name = "lenient", tables = "totals", allowExpired = true)
        void lenient(Placed placed) {}

        @Projection(name = "accepting", tables = "totals", allowExpiredUntil = "${shop.accepted}")
        void accepting(Placed placed) {}
    }

    record CustomerProjection(JdbcClient jdbc) {
        @Projection(name = "customers", tables = "${shop.table:totals}")
        void on(Recorded<Placed> stored) {
            jdbc.sql("INSERT INTO totals VALUES (?, ?)")
                    .params(stored.stream(), stored.event().cents())
                    .update();
        }

        @OnDeletion("customers")
        void forget(Deletion deletion) {
            if (deletion.kind() == Deletion.Kind.ERASED) {
                jdbc.sql("DELETE FROM totals WHERE stream = ?").param(deletion.stream()).update();
            }
        }
    }

    static class MisnamedCleaner {
        @OnRebuild("other")
        void clear() {}
    }

    ReadModelTest() {
        sql.sql("CREATE TABLE totals (stream VARCHAR, cents INT)").update();
    }

    private <R extends AbstractApplicationContextRunner<R, ?, ?>> R withJpa(R runner) {
        return runner.withPropertyValues(
                        "sierra.nodes=" + node.address(), "spring.jpa.hibernate.ddl-auto=none")
                .withConfiguration(
                        AutoConfigurations.of(
                                SierraAutoConfiguration.class, HibernateJpaAutoConfiguration.class))
                .withBean(DataSource.class, () -> database, bean -> bean.setDestroyMethodName(""))
                .withBean(JdbcClient.class, () -> sql)
                .withBean(
                        PersistenceManagedTypes.class,
                        () -> PersistenceManagedTypes.of(Total.class.getName()))
                .withUserConfiguration(MixedProjection.class);
    }

    private int total() {
        return sql.sql("SELECT COALESCE(SUM(cents), 0) FROM totals").query(Integer.class).single();
    }

    @Test
    @SystemTest
    void jpaAndSql_seeEachOthersChanges_whenEventsShareATransaction() {
        ShopEvent[] events = new ShopEvent[100];
        for (int i = 0; i < events.length; i++) {
            events[i] = new Placed("c", i + 1);
        }
        Appended last = append("a", events);
        withJpa(new ApplicationContextRunner()).run(context -> awaitPast(context, "mixed", last));
        assertThat(total()).isEqualTo(5_050);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    @ExtendWith(OutputCaptureExtension.class)
    void openInView_isReportedAtStartup(boolean isEnabled, CapturedOutput output) {
        withJpa(new WebApplicationContextRunner())
                .withPropertyValues("spring.jpa.open-in-view=" + isEnabled)
                .run(context -> assertThat(context).hasNotFailed());
        assertThat(output.getAll().contains("Set spring.jpa.open-in-view=false"))
                .isEqualTo(isEnabled);
    }

    @Test
    void reaction_resolvesPlaceholders_andStartsFromNow() {
        append("order-old", new Placed("c", 1));
        withJdbc.withPropertyValues("shop.prefix=order-")
                .withBean(Mailer.class)
                .run(context -> {
                    append("other", new Placed("c", 1));
                    awaitPast(context, "mails", append("order-new", new Placed("c", 1)));
                    awaitCaughtUp(context, "mails");
                    assertThat(context.getBean(Mailer.class).streams).containsExactly("order-new");
                    assertThatThrownBy(() -> context.getBean(Processors.class).rebuild("mails"))
                            .hasMessageContaining("@OnRebuild");
                });
    }

    @Test
    void expiredEvents_stopOnlyHandlersThatRequireAllEvents() {
        Appended last = append("a", new Placed("c", 1), new Placed("c", 2));
        client.trimBefore("a", 1);
        withJdbc.withPropertyValues("shop.accepted=" + Instant.now().plusSeconds(1))
                .withBean(ExpiryHandlers.class)
                .run(context -> {
                    awaitPast(context, "accepting", last);
                    awaitPast(context, "strict reaction", last);
                    awaitPast(context, "lenient", last);
                    assertThat(stateOf(context, "lenient").reason()).contains("skipped expired");
                    assertThat(awaitEnd(context, "strict projection"))
                            .contains("have expired", "allowExpiredUntil");
                });
    }

    @Test
    void onDeletion_receivesErasures_andLetsTheProjectionPassErasedEvents() {
        append("a", new Placed("c", 1));
        client.erase("a", CommandId.of("erase"));
        withJdbc.withUserConfiguration(CustomerProjection.class)
                .run(context -> {
                    awaitPast(context, "customers", append("b", new Placed("c", 2)));
                    client.erase("b", CommandId.of("erase"));
                    awaitPast(context, "customers", append("c", new Placed("c", 4)));
                    assertThat(total()).isEqualTo(4);
                });
    }

    @Test
    @SystemTest
    void rebuild_restartsAProjectionThatHasLostItsCheckpoints() {
        append("a", new Placed("c", 3));
        sql.sql("INSERT INTO totals VALUES ('', 3)").update();
        withJdbc.withBean(TotalProjection.class)
                .run(context -> {
                    assertThat(awaitEnd(context, "totals")).contains("lacks checkpoints");

                    context.getBean(Processors.class).rebuild("totals");
                    awaitCaughtUp(context, "totals");
                    assertThat(total()).isEqualTo(3);
                });
    }

    @ParameterizedTest
    @ValueSource(strings = {"sierra.patience", "sierra.processors.require-tables"})
    void removedProperty_failsStartup(String property) {
        withJdbc.withPropertyValues(property + "=1")
                .run(context -> assertThat(context).getFailure().hasMessageContaining(property));
    }

    @Test
    void awaitPast_acceptsTheOutcomeOfACommand() {
        withJdbc.withBean(TotalProjection.class)
                .withUserConfiguration(DeciderBeans.class, Shop.class)
                .run(context -> {
                    Processors processors = context.getBean(Processors.class);
                    var orders = context.getBean(Shop.class).orders();

                    var outcome = orders.handle("order-1", 12);
                    boolean isVisible = processors.awaitPast("totals", outcome, TIMEOUT);

                    assertThat(isVisible).isTrue();
                    assertThat(total()).isEqualTo(12);
                });
    }

    @Test
    void undefinedPlaceholder_failsStartup() {
        withJdbc.withBean(Mailer.class)
                .run(context ->
                        assertThat(context)
                                .getFailure()
                                .hasMessageContaining("${shop.prefix}")
                                .hasMessageContaining("cannot be resolved"));
    }

    @Test
    void cleanerWithoutProjection_failsStartup() {
        withJdbc.withBean(MisnamedCleaner.class)
                .run(context ->
                        assertThat(context)
                                .getFailure()
                                .hasMessageContaining("no projection of that name"));
    }

    @Test
    void rebuild_replaysIntoEmptyTable_whileReadinessIsDown() {
        append("a", new Placed("c", 3), new Placed("c", 4));
        withJdbc.withBean(TotalProjection.class)
                .run(context -> {
                    var availability = context.getBean(ApplicationAvailability.class);
                    Semaphore permits = context.getBean(TotalProjection.class).permits;
                    awaitCaughtUp(context, "totals");
                    sql.sql("UPDATE totals SET cents = 100").update();
                    var _ = permits.drainPermits();
                    try {
                        context.getBean(Processors.class).rebuild("totals");
                        AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
                        assertThat(availability.getReadinessState())
                                .isEqualTo(ReadinessState.REFUSING_TRAFFIC);
                        assertThat(
                                        context.getBean(SierraHealthIndicator.class)
                                                .health()
                                                .getDetails())
                                .containsEntry("catchingUp", List.of("totals"));
                        assertThat(total()).isZero();
                    } finally {
                        permits.release(1_000);
                    }
                    await().atMost(TIMEOUT)
                            .until(() ->
                                    availability.getReadinessState()
                                            == ReadinessState.ACCEPTING_TRAFFIC);
                    assertThat(total()).isEqualTo(7);
                });
    }

    @Test
    void rebuild_restartsAProjectionThatHasDiverged() {
        Appended stored = append("a", new Placed("c", 3));
        withJdbc.withBean(TotalProjection.class)
                .run(context -> {
                    Processors processors = context.getBean(Processors.class);
                    awaitPast(context, "totals", stored);
                    processors.stop();
                    sql.sql("UPDATE sierra_positions SET next_sequence = next_sequence + 5")
                            .update();
                    processors.start();
                    assertThat(awaitEnd(context, "totals")).contains("rebuild");

                    processors.rebuild("totals");
                    awaitCaughtUp(context, "totals");
                    assertThat(context.getBean(SierraClient.class).divergence()).isEmpty();
                    assertThat(total()).isEqualTo(3);
                });
    }

    private static State stateOf(ApplicationContext context, String name) {
        return Objects.requireNonNull(context.getBean(Processors.class).states().get(name));
    }

    /** Waits until a processor has ended, and returns the reason. */
    private static String awaitEnd(ApplicationContext context, String name) {
        await().atMost(TIMEOUT).until(() -> stateOf(context, name).status() == Status.ENDED);
        return stateOf(context, name).reason();
    }

    private static void awaitCaughtUp(ApplicationContext context, String name) {
        await().atMost(TIMEOUT).until(() -> context.getBean(Processors.class).hasCaughtUp(name));
    }
}
