package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.sierra.client.Appended;
import io.sierra.client.CommandId;
import io.sierra.client.DivergedException;
import io.sierra.client.ExpiredEventsException;
import io.sierra.client.ParkedEvents;
import io.sierra.client.Processor;
import io.sierra.client.ProcessorMetrics;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.client.test.runtime.SimulatedClock;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.ScaledTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests where a processor starts, and how it starts over. */
@ParameterizedClass(name = "{0}")
@MethodSource("io.sierra.client.test.TestDatabases#kinds")
@ScaledTest
@IntegrationTest
@ExtendWith(SimulatedClock.class)
class ReplayTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final OrderFixture.Event PLACED =
            new OrderFixture.Placed("c", BigDecimal.TEN, "EUR");
    private static final OrderFixture.Event PAID = new OrderFixture.Paid("cash");

    private final DataSource database;
    private final SierraClient client = TestStore.open(/* nodes= */ null);
    private final TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
    private final Processor<OrderFixture.Event> processor =
            orders.processor("größe", 1).tables("seen").byPartition().retry(0, Duration.ZERO);

    ReplayTest(String kind) throws IOException, SQLException {
        database = TestDatabases.open(kind);
        TestDatabases.run(database, "CREATE TABLE seen (stream VARCHAR(64))");
    }

    @AfterEach
    void close() {
        client.close();
    }

    private Appended append(String stream, OrderFixture.Event event) {
        return orders.append(stream, ExpectedVersion.any(), event);
    }

    private List<Appended> place(int streams) {
        return IntStream.range(0, streams).mapToObj(i -> append("order-" + i, PLACED)).toList();
    }

    private static void insert(Connection transaction, List<Recorded<OrderFixture.Event>> events)
            throws SQLException {
        for (Recorded<OrderFixture.Event> event : events) {
            execute(transaction, "INSERT INTO seen VALUES ('%s')".formatted(event.stream()));
        }
    }

    private static void clear(Connection transaction) throws SQLException {
        execute(transaction, "DELETE FROM seen");
    }

    private static void execute(Connection connection, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private int rows() throws SQLException {
        return number("SELECT COUNT(*) FROM seen");
    }

    private int number(String query) throws SQLException {
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(query)) {
            return row.next() ? row.getInt(1) : 0;
        }
    }

    private static void awaitPast(Subscription running, List<Appended> appended) {
        assertThat(appended).allMatch(one -> running.awaitPast(one, TIMEOUT));
    }

    private static void stop(Subscription running) {
        running.close();
        running.join();
    }

    @Test
    void startFromNow_ignoresHistory_alsoWhenLaterReleaseSelectsMore() {
        List<String> seen = new CopyOnWriteArrayList<>();
        Processor.EventHandler<OrderFixture.Event> handler = event -> seen.add(event.stream());
        List<Function<Processor<OrderFixture.Event>, Subscription>> stores =
                List.of(mails -> mails.forEach(database, handler), mails -> mails.forEach(handler));
        for (var start : stores) {
            place(8);
            append("old", PAID);
            seen.clear();
            Subscription first =
                    start.apply(processor.startFromNow().only(OrderFixture.Placed.class));
            awaitPast(first, List.of(append("new", PLACED)));
            stop(first);
            Appended whileStopped = append("later", PLACED);
            Subscription second = start.apply(processor.startFromNow());
            awaitPast(second, List.of(whileStopped));
            stop(second);
            assertThat(seen).containsExactly("new", "later");
        }
    }

    @Test
    void rebuild_ofProcessorThatStartsFromNow_isRejected() {
        place(2);
        List<String> seen = new CopyOnWriteArrayList<>();
        Processor<OrderFixture.Event> mails = processor.startFromNow();
        Subscription running = mails.forEach(database, event -> seen.add(event.stream()));

        assertThatThrownBy(() -> mails.rebuild(database, _ -> {}))
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("starts from now");

        awaitPast(running, List.of(append("order-0", PAID)));
        assertThat(seen).containsExactly("order-0");
    }

    @Test
    void rebuild_whileInstancesWrite_appliesEachEventOnce() throws SQLException {
        Subscription one = processor.parallel(4).intoSql(database, ReplayTest::insert);
        Subscription two = processor.inTimeOrder().intoSql(database, ReplayTest::insert);
        awaitPast(one, place(16));
        place(16);
        processor.rebuild(database, ReplayTest::clear);
        ProcessorTest.await(() -> one.hasCaughtUp() && two.hasCaughtUp());
        assertThat(rows()).isEqualTo(32);

        List<Appended> last = place(16);
        processor.rebuild(database, transaction -> execute(transaction, "TRUNCATE TABLE seen"));
        awaitPast(two, last);
        assertThat(rows()).isEqualTo(48);
    }

    @Test
    void rebuild_isNotCaughtUpUntilReplayed_andChangesNothingIfCleanerFails() throws SQLException {
        place(1);
        Semaphore batches = new Semaphore(1);
        Subscription running =
                processor.intoSql(
                        database,
                        (transaction, events) -> {
                            batches.acquire();
                            insert(transaction, events);
                        });
        ProcessorTest.await(running::hasCaughtUp);
        assertThatThrownBy(() ->
                        processor.rebuild(
                                database,
                                transaction -> {
                                    clear(transaction);
                                    throw new IOException("no");
                                }))
                .hasMessage("cannot rebuild größe-1: java.io.IOException: no");
        assertThat(rows()).isOne();

        processor.rebuild(database, ReplayTest::clear);
        assertThat(running.hasCaughtUp()).isFalse();
        ProcessorTest.await(batches::hasQueuedThreads);
        assertThat(running.hasCaughtUp()).isFalse();
        batches.release();
        ProcessorTest.await(running::hasCaughtUp);
        assertThat(rows()).isOne();
    }

    private Processor<OrderFixture.Event> ordered(boolean inTimeOrder) {
        return inTimeOrder ? processor.inTimeOrder() : processor;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void expiredEvents_stopTheProcessor_orAreCounted(boolean inTimeOrder) throws SQLException {
        for (int i = 0; i < 12; i++) {
            append("order-1", PLACED);
            append("cart-1", PLACED);
        }
        client.trimBefore("order-1", 4);
        client.trimBefore("order-1", 10);
        client.trimBefore("cart-1", 10);
        Appended last = append("order-1", PLACED);
        Processor<OrderFixture.Event> selected = ordered(inTimeOrder).streamsWithPrefix("order-");

        Subscription strict = selected.intoSql(database, ReplayTest::insert);
        assertThat(strict.awaitPast(last, TIMEOUT)).isFalse();
        assertThatThrownBy(strict::join)
                .isInstanceOf(ExpiredEventsException.class)
                .hasMessageContaining("stream 'order-1'");
        assertThat(rows()).isZero();

        Subscription lenient = selected.allowExpired().intoSql(database, ReplayTest::insert);
        awaitPast(lenient, List.of(last));
        assertThat(rows()).isEqualTo(3);
        assertThat(lenient.state())
                .isEqualTo(
                        new Subscription.State(
                                Subscription.Status.RUNNING, "skipped expired events: at least 1"));
        MeterRegistry registry = new SimpleMeterRegistry();
        new ProcessorMetrics(lenient).bindTo(registry);
        assertThat(registry.get("sierra.processor.expired").gauge().value()).isOne();
        stop(lenient);

        client.trimBefore("order-1", 13); // already handled
        awaitPast(
                selected.intoSql(database, ReplayTest::insert), List.of(append("order-1", PLACED)));
    }

    @Test
    void erasedParkedEvent_staysParked_untilItsGapIsAccepted() throws SQLException {
        append("order-1", PLACED);
        Appended last = append("order-1", PAID);
        Subscription strict =
                processor.intoSql(
                        database,
                        (_, _) -> {
                            throw new IllegalStateException("a bug");
                        });
        ParkedEvents parked = processor.parked(database);
        ProcessorTest.await(() -> parked.list().size() == 2);
        client.erase("order-1", 0, 0, CommandId.of("erase"));

        parked.retry("order-1");
        assertThat(strict.awaitPast(last, TIMEOUT)).isFalse();
        stop(strict);
        assertThat(parked.list()).hasSize(2);
        String reason = String.valueOf(parked.list().get(0).reason());
        assertThat(reason).contains("ExpiredEventsException");

        parked.retry("order-1");
        Instant advised = Instant.parse(reason.split("\"", -1)[1]);
        awaitPast(
                processor.allowExpired(advised).intoSql(database, ReplayTest::insert),
                List.of(last));
        assertThat(rows()).isOne();
    }

    @Test
    void closeOfClient_waitsForCheckpoints() throws IOException {
        AtomicInteger mails = new AtomicInteger();
        try (InMemoryServer server = new InMemoryServer()) {
            for (int start = 0; start < 2; start++) {
                try (SierraClient application = TestStore.open(server.address())) {
                    TypedEvents<OrderFixture.Event> events = application.store(OrderFixture.TYPES);
                    awaitPast(
                            events.processor("mails", 1).forEach(_ -> mails.incrementAndGet()),
                            List.of(events.append("order-1", ExpectedVersion.any(), PAID)));
                }
            }
        }
        assertThat(mails).hasValue(2);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deletedCheckpoints_replayAllPartitions(boolean inTimeOrder) throws SQLException {
        AtomicInteger events = new AtomicInteger();
        Subscription running =
                ordered(inTimeOrder)
                        .intoSql(database, (_, batch) -> events.addAndGet(batch.size()));
        awaitPast(running, place(8));
        TestDatabases.run(database, "DELETE FROM sierra_positions");
        awaitPast(running, place(1));
        ProcessorTest.await(running::hasCaughtUp);
        assertThat(events).hasValue(8 + 9);
    }

    @Test
    void awaitPast_onOwnerAndStandby_isFalseForParkedEvent_andNeedsNoCheckpointForFilteredEvent()
            throws SQLException {
        Processor<OrderFixture.Event> shared =
                processor.only(OrderFixture.Placed.class).inTimeOrder().shareBy(database);
        AtomicBoolean isFixed = new AtomicBoolean();
        Processor.SqlHandler<OrderFixture.Event> handler =
                (transaction, events) -> {
                    assertThat(isFixed).isTrue();
                    insert(transaction, events);
                };
        List<Subscription> both =
                List.of(shared.intoSql(database, handler), shared.intoSql(database, handler));
        Appended parked = append("order-1", PLACED);
        assertThat(both).noneMatch(running -> running.awaitPast(parked, TIMEOUT));
        isFixed.set(true);
        shared.parked(database).retry("order-1");
        assertThat(both).allMatch(running -> running.awaitPast(parked, TIMEOUT));
        assertThat(rows()).isOne();

        Appended filtered = append("order-1", PAID);
        assertThat(both).allMatch(running -> running.awaitPast(filtered, TIMEOUT));
        ProcessorTest.await(() -> both.stream().allMatch(Subscription::hasCaughtUp));
    }

    @Test
    void awaitPast_isFalse_ifAnyStreamOfATransactionIsParked() {
        Subscription running =
                processor.intoSql(
                        database,
                        (_, events) ->
                                assertThat(events)
                                        .noneMatch(one -> one.stream().equals("{t}:bad")));
        Appended both =
                orders.transaction()
                        .append("{t}:good", ExpectedVersion.any(), PLACED)
                        .append("{t}:bad", ExpectedVersion.any(), PLACED)
                        .append("{t}:good", ExpectedVersion.any(), PAID)
                        .commit();

        assertThat(running.awaitPast(both, TIMEOUT)).isFalse();
        assertThat(running.awaitPast(append("{t}:good", PAID), TIMEOUT)).isTrue();
    }

    @Test
    void awaitPast_ofStreamSubscription_isTrueForDeletedEvent() {
        Appended deleted = append("cart-1", PLACED);
        client.trimAll("cart-1", CommandId.of("delete"));
        awaitPast(
                orders.follow().stream("cart-1", 0).allowExpired().start(_ -> {}),
                List.of(deleted));
    }

    /**
     * Counts transactions between lease renewals, so that the speed of the machine is irrelevant.
     */
    @Test
    @SystemTest
    void idleProcessors_shareTransactions_andStoreNothingForFilteredEvents() throws Exception {
        AtomicInteger transactions = new AtomicInteger();
        DataSource counted = FaultyDatabase.before(database, transactions::incrementAndGet);
        List<Subscription> all =
                IntStream.range(0, 10)
                        .mapToObj(i -> {
                            Processor<OrderFixture.Event> idle =
                                    orders.processor("idle" + i, 1)
                                            .only(OrderFixture.Paid.class)
                                            .shareBy(counted);
                            return i % 2 == 0
                                    ? idle.forEach(counted, _ -> {})
                                    : idle.tables("seen")
                                            .inTimeOrder()
                                            .intoSql(counted, ReplayTest::insert);
                        })
                        .toList();
        ProcessorTest.await(() -> all.stream().allMatch(Subscription::hasCaughtUp));
        long beats = number("SELECT MIN(beats) FROM sierra_leases");
        transactions.set(0);
        List<Appended> filtered = place(16);
        all.forEach(running -> awaitPast(running, filtered));
        ProcessorTest.await(() -> number("SELECT MIN(beats) FROM sierra_leases") >= beats + 2);
        assertThat(transactions).hasValueLessThan(3 * all.size());
        assertThat(number("SELECT MAX(next_sequence) FROM sierra_positions")).isZero();
    }

    @Test
    void rebuild_afterDivergence_replaysTheNewHistory() throws SQLException {
        Subscription before = processor.intoSql(database, ReplayTest::insert);
        awaitPast(before, place(4));
        stop(before);
        try (SierraClient restored = TestStore.open(/* nodes= */ null)) {
            TypedEvents<OrderFixture.Event> events = restored.store(OrderFixture.TYPES);
            Appended only = events.append("order-0", ExpectedVersion.any(), PAID);
            Processor<OrderFixture.Event> same = events.processor("größe", 1).tables("seen");
            try (Subscription diverged = same.intoSql(database, ReplayTest::insert)) {
                assertThatThrownBy(diverged::join).isInstanceOf(DivergedException.class);
            }
            same.rebuild(database, ReplayTest::clear);
            awaitPast(same.intoSql(database, ReplayTest::insert), List.of(only));
            assertThat(rows()).isOne();
        }
    }
}
