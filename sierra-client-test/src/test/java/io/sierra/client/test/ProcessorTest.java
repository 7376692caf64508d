package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.TimeGauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.sierra.client.Appended;
import io.sierra.client.ParkedEvents;
import io.sierra.client.Processor;
import io.sierra.client.Processor.SqlHandler;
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
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests SQL projections. */
@ParameterizedClass(name = "{0}")
@MethodSource("io.sierra.client.test.TestDatabases#sampledKinds")
@ScaledTest
@IntegrationTest
@ExtendWith(SimulatedClock.class)
class ProcessorTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final int STREAMS = 16;
    private static final int BATCH_AND_MORE = 510;

    private final DataSource database;
    private final SierraClient client = TestStore.open(/* nodes= */ null);
    private final TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
    private final Processor<OrderFixture.Event> totals =
            orders.processor("größe", 1)
                    .tables("totals")
                    .byPartition()
                    .retry(1, Duration.ofMillis(1));

    ProcessorTest(String kind) throws IOException, SQLException {
        database = TestDatabases.open(kind);
    }

    @BeforeEach
    void createTable() throws SQLException {
        TestDatabases.run(
                database,
                "CREATE TABLE totals (stream VARCHAR(64) PRIMARY KEY, events INT, last_version"
                        + " INT)");
    }

    @AfterEach
    void close() {
        client.close();
    }

    /** Counts events per stream, and fails on a duplicate or out-of-order event. */
    private static void count(Connection transaction, List<Recorded<OrderFixture.Event>> events)
            throws SQLException {
        for (Recorded<OrderFixture.Event> event : events) {
            String sql =
                    event.version() == 0
                            ? "INSERT INTO totals VALUES (?, 1, ?)"
                            : "UPDATE totals SET events = events + 1, last_version = last_version +"
                                    + " 1 WHERE stream = ? AND last_version = ? - 1";
            try (PreparedStatement statement = transaction.prepareStatement(sql)) {
                statement.setString(1, event.stream());
                statement.setLong(2, event.version());
                assertThat(statement.executeUpdate()).as("%s", event).isOne();
            }
        }
    }

    private Map<String, Integer> totals() throws SQLException {
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT stream, events FROM totals")) {
            Map<String, Integer> totals = new TreeMap<>();
            while (rows.next()) {
                totals.put(rows.getString(1), rows.getInt(2));
            }
            return totals;
        }
    }

    private static OrderFixture.Event placed() {
        return new OrderFixture.Placed("客户", BigDecimal.TEN, "EUR");
    }

    /** Appends events to each stream, and returns each stream's last position. */
    private List<Appended> append(int events) {
        return IntStream.range(0, STREAMS).mapToObj(i -> append("order-" + i, events)).toList();
    }

    private Appended append(String stream, int events) {
        return orders.append(stream, ExpectedVersion.any(), Collections.nCopies(events, placed()));
    }

    private static void awaitPast(Subscription subscription, List<Appended> appended) {
        for (Appended last : appended) {
            assertThat(subscription.awaitPast(last, TIMEOUT)).as("%s", last).isTrue();
        }
    }

    private void assertCounted(int events) throws SQLException {
        assertThat(totals()).hasSize(STREAMS).containsValue(events);
        assertThat(totals().values()).containsOnly(events);
    }

    @Test
    void intoSql_afterRestart_resumesFromCheckpoint() throws SQLException {
        List<Appended> stored = append(BATCH_AND_MORE);
        Subscription first = totals.intoSql(database, ProcessorTest::count);
        awaitPast(first, stored);
        awaitPast(first, append(1));
        assertCounted(BATCH_AND_MORE + 1);
        first.close();
        first.join();
        List<Appended> missed = append(1);
        try (Subscription subscription = totals.intoSql(database, ProcessorTest::count)) {
            awaitPast(subscription, missed);
            assertCounted(BATCH_AND_MORE + 2);
        }
    }

    @Test
    @SystemTest
    void intoSql_brokenConnectionsAndCompetingInstances_appliesEachEventOnce() throws SQLException {
        DataSource faulty = FaultyDatabase.of(database, new Random(42));
        try (var _ = totals.intoSql(faulty, ProcessorTest::count);
                Subscription other = totals.intoSql(faulty, ProcessorTest::count)) {
            List<Appended> last = List.of();
            for (int i = 0; i < 30; i++) {
                last = append(3);
            }
            awaitPast(other, last);
        }
        assertCounted(90);
        assertThat(totals.parked(database).list()).isEmpty();
    }

    @Test
    @SystemTest
    void shareBy_dividesPartitions_andRebalancesWhenInstanceStops() throws SQLException {
        Set<Integer> first = ConcurrentHashMap.newKeySet();
        Set<Integer> second = ConcurrentHashMap.newKeySet();
        Processor<OrderFixture.Event> shared = totals.shareBy(database);
        try (Subscription one = shared.intoSql(database, recordingPartitions(first))) {
            awaitPast(one, append(1));
            int all = first.size();
            Subscription two = shared.intoSql(database, recordingPartitions(second));
            try (two) {
                for (int count = 2; second.size() < all / 4; count++) {
                    awaitPast(two, append(1)); // whichever instance handles them
                    assertCounted(count);
                }
                first.clear();
                second.clear();
                awaitPast(one, append(1));
                assertThat(first).isNotEmpty().doesNotContainAnyElementsOf(second);
            }
            two.join(); // until it has stopped, it may still handle an event
            first.clear();
            awaitPast(one, append(1));
            assertThat(first).hasSize(all);
        }
    }

    private static SqlHandler<OrderFixture.Event> recordingPartitions(Set<Integer> partitions) {
        return (transaction, events) -> {
            partitions.add(events.getFirst().partition());
            count(transaction, events);
        };
    }

    @Test
    void share_handlesOnlyAssignedPartitions() throws SQLException {
        Set<Integer> partitions = ConcurrentHashMap.newKeySet();
        List<Appended> stored = append(1);
        try (Subscription third =
                totals.share(2, 3).intoSql(database, recordingPartitions(partitions))) {
            awaitPast(third, stored.stream().filter(last -> last.partition() % 3 == 2).toList());
            assertThat(partitions).isNotEmpty().allMatch(partition -> partition % 3 == 2);
        }
        assertThatThrownBy(() -> totals.share(3, 3)).hasMessageContaining("3 of 3");
        assertThatThrownBy(() -> totals.shareBy(database).forEach(Path.of("here"), event -> {}))
                .hasMessageContaining("must store their checkpoints in a database");
    }

    @Test
    void failingEvent_parksItsStream_untilRetried() throws SQLException {
        append(2);
        OrderFixture.Event bad = new OrderFixture.Paid("refused");
        orders.append("order-7", ExpectedVersion.at(1), bad);
        List<Appended> last = append(2);
        AtomicBoolean isFixed = new AtomicBoolean();
        try (Subscription subscription =
                totals.intoSql(
                        database,
                        (transaction, events) -> {
                            if (!isFixed.get()
                                    && events.stream().anyMatch(e -> e.event().equals(bad))) {
                                throw new IllegalArgumentException("größe");
                            }
                            count(transaction, events);
                        })) {
            awaitHandledOrParked(subscription, last);
            assertThat(subscription.awaitPast(last.get(7), TIMEOUT)).isFalse();
            assertThat(totals()).containsEntry("order-7", 2).containsEntry("order-8", 4);
            ParkedEvents parked = totals.parked(database);
            assertThat(parked.list()).hasSize(3).allMatch(e -> e.stream().equals("order-7"));
            assertThat(parked.list().getFirst().reason()).contains("größe");

            parked.retry("order-7");
            await(() -> parked.list().getFirst().reason() != null);
            assertThat(parked.list()).hasSize(3);
            isFixed.set(true);
            parked.retry("order-7");
            await(() -> parked.list().isEmpty());
            awaitPast(subscription, append(1));
            assertThat(totals()).containsEntry("order-7", 6).containsEntry("order-8", 5);
        }
    }

    @Test
    void checkpointsFromAnotherStore_stopProcessor() {
        try (Subscription subscription = totals.intoSql(database, ProcessorTest::count)) {
            awaitPast(subscription, append(2));
        }
        try (SierraClient other = TestStore.open(/* nodes= */ null);
                Subscription subscription =
                        other.store(OrderFixture.TYPES)
                                .processor("größe", 1)
                                .tables("totals")
                                .byPartition()
                                .intoSql(database, ProcessorTest::count)) {
            assertThatThrownBy(subscription::join)
                    .hasMessageContaining("größe-1 is at position")
                    .hasMessageContaining("the partition ends at 0");
        }
    }

    @Test
    @SystemTest
    void failingEvents_areParkedOnlyIfOtherEventsSucceed() throws SQLException {
        Map<String, Integer> attempts = new ConcurrentHashMap<>();
        List<Appended> stored = new ArrayList<>(append(1));
        try (Subscription subscription =
                totals.intoSql(
                        database,
                        (_, events) -> {
                            String bad =
                                    events.stream()
                                            .map(Recorded::stream)
                                            .filter(stream -> !stream.equals("good"))
                                            .findFirst()
                                            .orElse(null);
                            if (bad != null) {
                                attempts.merge(bad, 1, Integer::sum);
                                throw new IllegalArgumentException("größe");
                            }
                        })) {
            await(() -> attempts.values().stream().mapToInt(i -> i).sum() > 4 * STREAMS);
            assertThat(totals.parked(database).list()).hasSizeLessThan(STREAMS / 2);
            await(() -> {
                stored.add(append("good", 1));
                return totals.parked(database).list().size() == STREAMS;
            });
            awaitHandledOrParked(subscription, stored);
            assertThat(attempts).hasSize(STREAMS);
            assertThat(attempts.values()).allMatch(count -> count > 1); // each was retried

            MeterRegistry registry = new SimpleMeterRegistry();
            new ProcessorMetrics(subscription).bindTo(registry);
            await(() -> registry.get("sierra.processor.parked").gauge().value() == STREAMS);
            assertThat(registry.get("sierra.processor.retries").functionCounter().count())
                    .isEqualTo(STREAMS);
            assertThat(registry.get("sierra.processor.lag.events").gauge().value()).isZero();
            assertThat(registry.get("sierra.processor.lag").tag("processor", "größe-1").timeGauge())
                    .returns(0.0, TimeGauge::value);
        }
    }

    @Test
    void restartedProcessor_replacesItsMetrics() throws SQLException {
        MeterRegistry registry = new SimpleMeterRegistry();
        Subscription first = totals.intoSql(database, ProcessorTest::count);
        new ProcessorMetrics(first).bindTo(registry);
        first.close();
        first.join();
        try (Subscription second =
                totals.retry(100, Duration.ofMillis(1))
                        .intoSql(
                                database,
                                (_, _) -> {
                                    throw new IllegalStateException("not now");
                                })) {
            new ProcessorMetrics(second).bindTo(registry);
            append(1);
            await(() -> registry.get("sierra.processor.retries").functionCounter().count() > 0);
            assertThat(registry.getMeters()).hasSize(6);
        }
    }

    @Test
    @SystemTest
    void close_unblocksAwaitPast() throws Exception {
        CountDownLatch isRunning = new CountDownLatch(1);
        List<Appended> stored = append(1);
        Subscription subscription =
                totals.retry(1000, Duration.ofHours(1))
                        .intoSql(
                                database,
                                (_, _) -> {
                                    isRunning.countDown();
                                    throw new IllegalStateException("never");
                                });
        Thread waiting = new Thread(() -> subscription.awaitPast(stored.getFirst(), TIMEOUT));
        waiting.start();
        isRunning.await();
        subscription.close();
        subscription.join();
        assertThat(waiting.join(Duration.ofSeconds(5))).isTrue();
    }

    /** Waits until this instance has handled or parked the events. */
    static void awaitHandledOrParked(Subscription subscription, List<Appended> appended) {
        await(() ->
                appended.stream()
                        .allMatch(last ->
                                subscription.positions().next().getOrDefault(last.partition(), 0L)
                                        > last.lastSequence()));
    }

    static void await(Callable<Boolean> condition) {
        assertTimeoutPreemptively(
                TIMEOUT,
                () -> {
                    while (!condition.call()) {
                        TimeUnit.MILLISECONDS.sleep(10);
                    }
                });
    }

    @Test
    void newVersion_replaysAllEvents_alongsideOldVersion() throws SQLException {
        List<Appended> stored = append(1);
        try (Subscription old = totals.intoSql(database, ProcessorTest::count)) {
            awaitPast(old, stored);
            AtomicInteger events = new AtomicInteger();
            try (Subscription next =
                    orders.processor("größe", 2)
                            .tables(TestDatabases.emptyTable(database))
                            .intoSql(database, (_, batch) -> events.addAndGet(batch.size()))) {
                awaitPast(next, stored);
                assertThat(events).hasValue(STREAMS);
            }
            assertCounted(1);
        }
    }

    @Test
    void checkpointRewoundInTable_replaysEvents() throws SQLException {
        AtomicInteger events = new AtomicInteger();
        try (Subscription subscription =
                totals.intoSql(database, (_, batch) -> events.addAndGet(batch.size()))) {
            awaitPast(subscription, append(2));
            TestDatabases.run(database, "UPDATE sierra_positions SET next_sequence = 0");
            awaitPast(subscription, append(1));
            await(() -> events.get() >= 5 * STREAMS);
            assertThat(events).hasValue(5 * STREAMS);
        }
    }
}
