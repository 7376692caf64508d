package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.sierra.client.Appended;
import io.sierra.client.DivergedException;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.JacksonCodec;
import io.sierra.client.Processor;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.client.resp.RespValue;
import io.sierra.client.test.runtime.SimulatedClock;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.testing.RealServer;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.ScaledTest;
import java.io.IOException;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests projections that handle all partitions in time order. */
@ParameterizedClass(name = "{0}")
@MethodSource("io.sierra.client.test.TestDatabases#kinds")
@ScaledTest
@IntegrationTest
@ExtendWith(SimulatedClock.class)
class TimeOrderTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final OrderFixture.Event PLACED =
            new OrderFixture.Placed("c", BigDecimal.TEN, "EUR");

    sealed interface OldEvent {
        @EventName("OrderPaid")
        record Paid(String payment) implements OldEvent {}
    }

    sealed interface NewEvent {
        @EventName(value = "OrderPaid", version = 2)
        record Paid(String payment) implements NewEvent {}
    }

    private final String kind;
    private final DataSource database;
    private final List<String> streams = new ArrayList<>();
    private final List<Appended> appended = new ArrayList<>();
    private SierraClient client = TestStore.open(/* nodes= */ null);

    TimeOrderTest(String kind) throws IOException, SQLException {
        this.kind = kind;
        database = TestDatabases.open(kind);
        TestDatabases.run(database, "CREATE TABLE seen (place INT PRIMARY KEY, stream TEXT)");
    }

    @AfterEach
    void close() {
        client.close();
    }

    private void connect(String address) {
        client.close();
        client = SierraClient.builder().nodes(address).name("shop").connect();
    }

    private Processor<OrderFixture.Event> ordered() {
        return client.store(OrderFixture.TYPES)
                .processor("größe", 1)
                .tables("seen")
                .inTimeOrder()
                .retry(1, Duration.ofMillis(1));
    }

    private <E> void append(TypedEvents<E> events, String stream, E event) {
        streams.add(stream);
        appended.add(events.append(stream, ExpectedVersion.any(), event));
    }

    /** Appends one event to each of this many new streams. */
    private void place(int count) {
        for (int i = 0; i < count; i++) {
            append(client.store(OrderFixture.TYPES), "order-" + streams.size(), PLACED);
        }
    }

    private void awaitAll(Subscription subscription) {
        for (Appended one : appended) {
            assertThat(subscription.awaitPast(one, TIMEOUT)).as("%s", one).isTrue();
        }
    }

    private static <E> void insert(Connection transaction, List<Recorded<E>> events)
            throws SQLException {
        try (PreparedStatement insert =
                transaction.prepareStatement("INSERT INTO seen SELECT COUNT(*), ? FROM seen")) {
            for (Recorded<E> event : events) {
                insert.setString(1, event.stream());
                insert.executeUpdate();
            }
        }
    }

    private List<String> seen() throws SQLException {
        try (Connection connection = database.getConnection();
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery("SELECT stream FROM seen ORDER BY place")) {
            List<String> seen = new ArrayList<>();
            while (rows.next()) {
                seen.add(rows.getString(1));
            }
            return seen;
        }
    }

    @Test
    void brokenConnectionsAndCompetingInstances_applyEachEventOnceInOrder() throws SQLException {
        DataSource faulty = FaultyDatabase.of(database, new Random(42));
        place(100);
        try (var _ = ordered().intoSql(faulty, TimeOrderTest::insert);
                Subscription other = ordered().intoSql(faulty, TimeOrderTest::insert)) {
            place(100);
            awaitAll(other);
        }
        assertThat(seen()).isEqualTo(streams);
    }

    @Test
    void transaction_needsNoStatementForEachPartition() {
        assumeTrue(kind.equals("PostgreSQL"), "not applicable to " + kind);
        Map<Thread, Integer> sinceHandler = new ConcurrentHashMap<>();
        List<Integer> statements = new CopyOnWriteArrayList<>();
        DataSource observed =
                FaultyDatabase.observed(
                        database,
                        method -> {
                            Thread thread = Thread.currentThread();
                            if (method.equals("prepareStatement")) {
                                sinceHandler.computeIfPresent(thread, (_, count) -> count + 1);
                            } else if (method.equals("commit")
                                    && sinceHandler.containsKey(thread)) {
                                statements.add(sinceHandler.remove(thread));
                            }
                        });
        place(200);

        try (Subscription running =
                ordered()
                        .intoSql(observed, (_, _) -> sinceHandler.put(Thread.currentThread(), 0))) {
            awaitAll(running);
        }

        assertThat(statements).isNotEmpty().allMatch(count -> count < 10);
    }

    @Test
    @SimulatedClock.Off
    void realServer_keepsOrderAcrossRestarts_andListsTheProcessor() throws Exception {
        try (RealServer server = new RealServer()) {
            connect("127.0.0.1:" + server.address().getPort());
            for (int run = 0; run < 2; run++) {
                place(40);
                Subscription running = ordered().intoSql(database, TimeOrderTest::insert);
                place(10);
                awaitAll(running);
                RawEvent filtered = new RawEvent("Other", new byte[0]);
                appended.add(
                        client.store(EventTypes.raw())
                                .append("other", ExpectedVersion.any(), filtered));
                awaitAll(running);
                assertThat(subscriptionNames()).containsExactly("shop/größe-1");
                running.close();
                running.join();
            }
        }
        assertThat(seen()).isEqualTo(streams);

        client.close();
        client = TestStore.open(/* nodes= */ null);
        assertThatThrownBy(ordered().intoSql(database, TimeOrderTest::insert)::join)
                .isInstanceOf(DivergedException.class);
    }

    private List<String> subscriptionNames() throws IOException {
        List<String> names = new ArrayList<>();
        for (RespValue entry : ((RespValue.Array) client.command("ESUBS").join()).elements()) {
            names.add(entry.asDictionary().text("name"));
        }
        return names;
    }

    @Test
    void failingEvent_parksOnlyItsStream_untilRetried() throws SQLException {
        place(20);
        append(client.store(OrderFixture.TYPES), "order-7", PLACED);
        place(5);
        AtomicBoolean isFixed = new AtomicBoolean();
        try (Subscription running =
                ordered()
                        .intoSql(
                                database,
                                (transaction, events) -> {
                                    insert(transaction, events);
                                    for (Recorded<OrderFixture.Event> event : events) {
                                        if (event.stream().equals("order-7") && !isFixed.get()) {
                                            throw new IllegalStateException("not yet");
                                        }
                                    }
                                })) {
            ProcessorTest.awaitHandledOrParked(running, appended);
            streams.removeIf("order-7"::equals);
            assertThat(seen()).isEqualTo(streams);

            isFixed.set(true);
            ordered().parked(database).retry("order-7");
            ProcessorTest.await(() -> ordered().parked(database).list().isEmpty());
            assertThat(seen()).hasSize(26).endsWith("order-7", "order-7");
        }
    }

    @Test
    void eventForNewerRelease_pausesAllPartitions_untilThatReleaseTakesOver() throws SQLException {
        JacksonCodec codec = new JacksonCodec(new ObjectMapper());
        TypedEvents<OldEvent> older = client.store(EventTypes.of(OldEvent.class, codec));
        TypedEvents<NewEvent> newer =
                client.store(EventTypes.of(NewEvent.class, codec).upcast("OrderPaid", 1, _ -> {}));
        append(older, "first", new OldEvent.Paid("a"));
        append(newer, "second", new NewEvent.Paid("b"));
        for (int i = 0; i < 10; i++) {
            append(older, "later-" + i, new OldEvent.Paid("c"));
        }
        try (Subscription old =
                older.processor("paid", 1)
                        .tables("seen")
                        .inTimeOrder()
                        .shareBy(database)
                        .intoSql(database, TimeOrderTest::insert)) {
            assertThat(old.awaitPast(appended.getFirst(), TIMEOUT)).isTrue();
            ProcessorTest.await(() -> old.state().reason().contains("stream second"));
            assertThat(seen()).containsExactly("first");

            try (Subscription next =
                    newer.processor("paid", 1)
                            .tables("seen")
                            .inTimeOrder()
                            .shareBy(database)
                            .intoSql(database, TimeOrderTest::insert)) {
                awaitAll(next);
            }
        }
        assertThat(seen()).isEqualTo(streams);
    }

    @Test
    void shareBy_givesAllPartitionsToOneInstance() throws SQLException {
        Processor<OrderFixture.Event> shared = ordered().shareBy(database);
        try (Subscription one = shared.intoSql(database, TimeOrderTest::insert);
                Subscription two = shared.intoSql(database, TimeOrderTest::insert)) {
            ProcessorTest.await(() ->
                    (one.state().status() == Subscription.Status.RUNNING)
                            != (two.state().status() == Subscription.Status.RUNNING));
            place(100);
            awaitAll(one);
            awaitAll(two);
        }
        assertThat(seen()).isEqualTo(streams);
    }

    @Test
    void concurrentModes_areRejected() {
        assertThatThrownBy(() -> ordered().parallel(2).intoSql(database, TimeOrderTest::insert))
                .hasMessageContaining("got parallel 2");
        assertThatThrownBy(() -> ordered().share(0, 3).intoSql(database, TimeOrderTest::insert))
                .hasMessageContaining("3 shares");
        assertThatThrownBy(() -> ordered().forEach(_ -> {})).hasMessageContaining("needs intoSql");
    }
}
