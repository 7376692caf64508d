package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sierra.client.Appended;
import io.sierra.client.Processor;
import io.sierra.client.ProjectionException;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.client.internal.sql.SqlDatabase;
import io.sierra.client.test.runtime.SimulatedClock;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.ScaledTest;
import java.io.IOException;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a projection stops if its tables do not match its checkpoints. */
@ParameterizedClass(name = "{0}")
@MethodSource("io.sierra.client.test.TestDatabases#kinds")
@ScaledTest
@IntegrationTest
@ExtendWith(SimulatedClock.class)
class ReadModelTablesTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final OrderFixture.Event PLACED =
            new OrderFixture.Placed("c", BigDecimal.TEN, "EUR");
    private static final OrderFixture.Event PAID = new OrderFixture.Paid("cash");

    /** Roles outlive a test's database. */
    private final String role = "tenant_" + UUID.randomUUID().toString().replace('-', '_');

    private final String kind;
    private final DataSource database;
    private final SierraClient client = TestStore.open(/* nodes= */ null);
    private final TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
    private final Processor<OrderFixture.Event> unpaid =
            orders.processor("unpaid", 1).tables("unpaid");

    ReadModelTablesTest(String kind) throws IOException, SQLException {
        this.kind = kind;
        database = TestDatabases.open(kind);
        run("CREATE TABLE unpaid (stream VARCHAR(64))");
    }

    @AfterEach
    void close() {
        client.close();
    }

    private void run(String sql) throws SQLException {
        TestDatabases.run(database, sql);
    }

    private Appended append(String stream, OrderFixture.Event event) {
        return orders.append(stream, ExpectedVersion.any(), event);
    }

    private static void apply(Connection transaction, List<Recorded<OrderFixture.Event>> events)
            throws SQLException {
        for (Recorded<OrderFixture.Event> stored : events) {
            String sql =
                    stored.event().equals(PAID)
                            ? "DELETE FROM unpaid WHERE stream = ?"
                            : "INSERT INTO unpaid VALUES (?)";
            SqlDatabase.update(transaction, sql, stored.stream());
        }
    }

    private Subscription start(Processor<OrderFixture.Event> processor) {
        return processor.intoSql(database, ReadModelTablesTest::apply);
    }

    private void runPast(Processor<OrderFixture.Event> processor, List<Appended> appended) {
        Subscription running = start(processor);
        assertThat(appended).allMatch(one -> running.awaitPast(one, TIMEOUT));
        running.close();
        running.join();
    }

    private void rebuild() {
        unpaid.rebuild(
                database, transaction -> SqlDatabase.update(transaction, "DELETE FROM unpaid"));
    }

    private List<String> rows() throws SQLException {
        try (Connection connection = database.getConnection()) {
            return SqlDatabase.query(
                    connection, row -> row.getString(1), "SELECT stream FROM unpaid ORDER BY 1");
        }
    }

    private static void assertStops(Subscription running, String message) {
        assertThatThrownBy(running::join)
                .isInstanceOf(ProjectionException.class)
                .hasMessageContaining(message);
    }

    @Test
    void incompleteOptions_areRejectedWithTheMissingCall() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> start(orders.processor("unpaid", 1)))
                .withMessageContaining("add tables(");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> start(unpaid.shareBy(database)))
                .withMessageContaining("add byPartition()");
        assertThatIllegalArgumentException()
                .isThrownBy(() -> unpaid.tables("a, b"))
                .withMessageContaining("as in SQL");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "DROP TABLE sierra_positions",
                "DELETE FROM sierra_positions WHERE next_sequence > 0"
            })
    void lostCheckpoints_stopTheProjection_untilItIsRebuilt(String loss) throws SQLException {
        List<Appended> placed = List.of(append("order-1", PLACED));
        runPast(unpaid, placed);
        run(loss);

        assertStops(start(unpaid), "lacks checkpoints");
        assertStops(start(unpaid.startFromNow()), "lacks checkpoints");
        assertThat(rows()).containsExactly("order-1");

        rebuild();
        runPast(unpaid, placed);
        assertThat(rows()).containsExactly("order-1");
    }

    @Test
    void lostCheckpoints_stopARunningProjection() throws SQLException {
        Subscription running = start(unpaid);
        assertThat(running.awaitPast(append("order-1", PLACED), TIMEOUT)).isTrue();
        run("DELETE FROM sierra_positions");

        assertStops(running, "lacks checkpoints");
        assertThat(rows()).containsExactly("order-1");
    }

    @Test
    void lostCheckpoints_ofEmptiedTables_startFromTheFirstEvent() throws SQLException {
        List<Appended> placed = List.of(append("order-1", PLACED));
        runPast(unpaid, placed);
        run("DELETE FROM sierra_positions");
        run("DELETE FROM unpaid");

        runPast(unpaid, placed);

        assertThat(rows()).containsExactly("order-1");
    }

    @Test
    void emptiedTable_isNoticedBeforeTheNextBatch_andAtTheStart() throws SQLException {
        Subscription running = start(unpaid);
        assertThat(running.awaitPast(append("order-1", PLACED), TIMEOUT)).isTrue();
        run("DELETE FROM unpaid");
        List<Appended> later = List.of(append("order-2", PLACED));

        assertStops(running, "table unpaid is empty");
        assertStops(start(unpaid), "table unpaid is empty");
        assertThat(rows()).isEmpty();

        rebuild();
        runPast(unpaid, later);
        assertThat(rows()).containsExactly("order-1", "order-2");
    }

    @Test
    void otherTablesUnderTheSameVersion_areRejected() {
        runPast(unpaid, List.of(append("order-1", PLACED)));

        assertStops(start(unpaid.tables(TestDatabases.emptyTable(database))), "no longer listed");
    }

    @Test
    void rowLevelSecurity_doesNotMakeATableLookEmptied() throws SQLException {
        secureTable();
        Subscription running = startAsTenant(unpaid, "order-1");

        assertThat(running.awaitPast(append("order-1", PLACED), TIMEOUT)).isTrue();
        assertThat(running.awaitPast(append("order-1", PLACED), TIMEOUT)).isTrue();
        assertThat(rows()).hasSize(2);
    }

    @Test
    void rowLevelSecurity_doesNotHideALostCheckpoint() throws SQLException {
        secureTable();
        Subscription running = startAsTenant(unpaid, "order-1");
        assertThat(running.awaitPast(append("order-1", PLACED), TIMEOUT)).isTrue();
        running.close();
        running.join();
        run("DROP TABLE sierra_positions, sierra_selections");

        assertStops(startAsTenant(unpaid, "order-1"), "also hidden or deleted ones");
        assertThat(rows()).hasSize(1);
    }

    @Test
    void rowLevelSecurity_letsAnotherTenantShareTheTable() throws SQLException {
        secureTable();
        Subscription first = startAsTenant(unpaid.streamsWithPrefix("order-1"), "order-1");
        assertThat(first.awaitPast(append("order-1", PLACED), TIMEOUT)).isTrue();

        Subscription second =
                startAsTenant(
                        orders.processor("other", 1).tables("unpaid").streamsWithPrefix("order-2"),
                        "order-2");

        assertThat(second.awaitPast(append("order-2", PLACED), TIMEOUT)).isTrue();
        assertThat(rows()).hasSize(2);
    }

    private void secureTable() throws SQLException {
        assumeTrue(kind.equals("PostgreSQL"), "not applicable to " + kind);
        run(
                """
                CREATE ROLE %1$s; GRANT ALL ON SCHEMA public TO %1$s; GRANT ALL ON unpaid TO %1$s;
                ALTER TABLE unpaid ENABLE ROW LEVEL SECURITY;
                CREATE POLICY own ON unpaid USING (stream = current_setting('app.tenant'))
                """
                        .formatted(role));
    }

    private Subscription startAsTenant(Processor<OrderFixture.Event> processor, String tenant) {
        return processor.intoSql(
                FaultyDatabase.initialized(database, "SET ROLE " + role),
                (transaction, events) -> {
                    SqlDatabase.update(transaction, "SET LOCAL app.tenant = '" + tenant + "'");
                    apply(transaction, events);
                });
    }

    @Test
    void missingTable_isNoticedBeforeTheNextBatch_andAtTheStart() throws SQLException {
        Subscription running = start(unpaid);
        assertThat(running.awaitPast(append("order-1", PLACED), TIMEOUT)).isTrue();
        run("DROP TABLE unpaid");
        append("order-2", PLACED);

        assertStops(running, "does not exist");
        assertStops(start(unpaid), "does not exist");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 4})
    void tableThatTheHandlerEmpties_isAccepted(int parallel) throws SQLException {
        for (OrderFixture.Event event : List.of(PLACED, PAID, PLACED)) {
            runPast(
                    unpaid.parallel(parallel),
                    IntStream.range(0, 4).mapToObj(i -> append("order-" + i, event)).toList());
        }
        assertThat(rows()).hasSize(4);
    }

    @Test
    void checkpointsWithoutDefinition_keepTheirPosition() throws SQLException {
        runPast(unpaid.byPartition(), List.of(append("order-1", PLACED)));
        run("DELETE FROM sierra_selections WHERE processor = 'unpaid-1#tables'");
        run("DELETE FROM sierra_positions WHERE next_sequence = 0");

        runPast(unpaid, List.of(append("order-2", PLACED)));

        assertThat(rows()).containsExactly("order-1", "order-2");
    }

    @Test
    void releaseThatLacksATable_doesNotBlockTheEarlierRelease() throws SQLException {
        Processor<OrderFixture.Event> earlier = unpaid.only(OrderFixture.Placed.class);
        runPast(earlier, List.of(append("order-1", PLACED)));

        assertStops(start(unpaid.tables("unpaid", "payments")), "does not exist");

        append("order-1", PAID);
        runPast(earlier, List.of(append("order-2", PLACED)));
        assertThat(rows()).containsExactly("order-1", "order-2");
    }

    private void createTenant() throws SQLException {
        run(
                "DROP SCHEMA IF EXISTS tenant"
                        + (kind.equals("H2") || kind.equals("PostgreSQL") ? " CASCADE" : ""));
        run("CREATE SCHEMA tenant");
        run("CREATE TABLE tenant.unpaid (stream VARCHAR(64))");
    }

    @Test
    void droppedTable_isNotReplacedByTheNextOnTheSearchPath() throws SQLException {
        assumeTrue(kind.equals("PostgreSQL"), "not applicable to " + kind);
        createTenant();
        run("INSERT INTO unpaid VALUES ('of another tenant')");
        Subscription running =
                unpaid.intoSql(
                        FaultyDatabase.initialized(database, "SET search_path = tenant, public"),
                        ReadModelTablesTest::apply);
        assertThat(running.awaitPast(append("order-1", PLACED), TIMEOUT)).isTrue();

        run("DROP TABLE tenant.unpaid");

        assertThat(running.awaitPast(append("order-2", PLACED), TIMEOUT)).isFalse();
        assertStops(running, "belong to tables in");
        assertThat(rows()).containsExactly("of another tenant");
    }

    @Test
    void checkpointsWithoutDefinition_areNotAdoptedByEmptyTablesOfAnotherSchema()
            throws SQLException {
        createTenant();
        Appended placed = append("order-1", PLACED);
        runPast(unpaid, List.of(placed));
        run("DELETE FROM sierra_selections WHERE processor = 'unpaid-1#tables'");
        Processor<OrderFixture.Event> other = unpaid.tables("tenant.unpaid");

        Subscription running = start(other);
        assertThat(running.awaitPast(placed, TIMEOUT)).isFalse();
        assertStops(running, "may belong to another schema");

        run("INSERT INTO tenant.unpaid VALUES ('order-1')");
        runPast(other, List.of(placed));
    }

    @Test
    void secondSchema_cannotUseOrRewindTheCheckpoints() throws SQLException {
        createTenant();
        runPast(unpaid, List.of(append("order-1", PLACED)));
        Processor<OrderFixture.Event> other = unpaid.tables("tenant.unpaid");

        assertStops(start(other), "its own processor name");
        assertStops(start(unpaid.tables("unpaid", "tenant.unpaid")), "one schema");
        assertThatThrownBy(() -> other.rebuild(database, _ -> fail("must not clear")))
                .isInstanceOf(ProjectionException.class);
    }
}
