package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import io.sierra.client.Appended;
import io.sierra.client.CommandId;
import io.sierra.client.Deletion;
import io.sierra.client.EventTypes;
import io.sierra.client.ExpiredEventsException;
import io.sierra.client.Following;
import io.sierra.client.MissedEvents;
import io.sierra.client.MissedEventsException;
import io.sierra.client.ParkedEvents;
import io.sierra.client.Processor;
import io.sierra.client.RawEvent;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.ScaledTest;
import java.io.IOException;
import java.math.BigDecimal;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests which deleted events stop a consumer, and the order in which it receives the others,
 * against both the in-memory store and a server.
 */
@ParameterizedClass(name = "server: {0}")
@MethodSource("io.sierra.client.test.StoreUnderTest#kinds")
@ScaledTest
@IntegrationTest
class ConsumerGapsTest {
    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final OrderFixture.Event PLACED =
            new OrderFixture.Placed("c", BigDecimal.TEN, "EUR");
    private static final OrderFixture.Event PAID = new OrderFixture.Paid("cash");

    private final DataSource database = TestDatabases.openH2();
    private final List<Object> seen = new CopyOnWriteArrayList<>();
    private final StoreUnderTest store;
    private final SierraClient client;
    private final TypedEvents<OrderFixture.Event> orders;
    private final TypedEvents<RawEvent> raw;
    private final Processor<OrderFixture.Event> projection;

    ConsumerGapsTest(boolean isReal) throws IOException, SQLException {
        store = new StoreUnderTest(isReal);
        client = store.client;
        orders = client.store(OrderFixture.TYPES);
        raw = client.store(EventTypes.raw());
        projection =
                orders.processor("orders", 1)
                        .tables(TestDatabases.emptyTable(database))
                        .retry(0, Duration.ZERO);
    }

    @AfterEach
    void close() throws IOException {
        store.close();
    }

    private Appended append(String stream, OrderFixture.Event event) {
        return orders.append(stream, ExpectedVersion.any(), event);
    }

    private void appendRaw(String stream, String name) {
        raw.append(stream, ExpectedVersion.any(), new RawEvent(name, new byte[0]));
    }

    private Subscription follow(Following<?> following) {
        return following.start(stored -> seen.add(stored.stream()));
    }

    private Subscription project(Processor<?> processor) {
        return processor.intoSql(
                database, (_, events) -> events.forEach(stored -> seen.add(stored.stream())));
    }

    private static void runPast(Subscription running, Appended last) {
        assertThat(running.awaitPast(last, TIMEOUT)).as("%s", running.state()).isTrue();
        running.close();
        running.join();
    }

    private static void assertStops(Subscription running, String advice) {
        assertThatThrownBy(running::join)
                .isInstanceOf(ExpiredEventsException.class)
                .hasMessageContaining(advice);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void consumers_useTimeOrderByDefault(boolean isProjection) {
        List<String> streams = IntStream.range(0, 50).mapToObj(i -> "order-" + i).toList();
        List<Appended> appended = streams.stream().map(stream -> append(stream, PLACED)).toList();

        runPast(isProjection ? project(projection) : follow(orders.follow()), appended.getLast());

        assertThat(seen).isEqualTo(streams);
    }

    @ParameterizedTest
    @ValueSource(strings = {"time", "partition", "tag", "stream"})
    void follow_stopsAtExpiredEvents_unlessAllowed(String scope) {
        append("order-{a}", PLACED);
        Appended last = append("order-{a}", PAID);
        client.trimBefore("order-{a}", 1);
        Following<OrderFixture.Event> following =
                switch (scope) {
                    case "partition" -> orders.follow().byPartition();
                    case "tag" -> orders.follow().tag("a");
                    case "stream" -> orders.follow().stream("order-{a}", 0);
                    default -> orders.follow();
                };

        assertStops(follow(following), "allowExpired()");
        assertThat(seen).isEmpty();

        runPast(follow(following.allowExpired()), last);
        assertThat(seen).containsExactly("order-{a}");
    }

    @Test
    void follow_closedByItsHandler_omitsTheRestOfThePage() {
        append("order-1", PLACED);
        append("order-1", PAID);
        CompletableFuture<Subscription> running = new CompletableFuture<>();
        running.complete(
                orders.follow()
                        .start(stored -> {
                            seen.add(stored.event());
                            running.join().close();
                        }));

        running.join().join();

        assertThat(seen).containsExactly(PLACED);
        assertThat(running.join().positions().next()).containsValue(1L);
    }

    @Test
    void follow_ignoresExpiredEventsOutsideItsSelection() {
        String neighbor =
                IntStream.range(0, 10_000)
                        .mapToObj(i -> "cart-{" + i + "}")
                        .filter(stream -> client.partitionOf(stream) == client.partitionOf("{a}"))
                        .findFirst()
                        .orElseThrow();
        append(neighbor, PLACED);
        client.trimBefore(neighbor, 1);
        Appended last = append("order-{a}", PLACED);

        runPast(follow(orders.follow().streamsWithPrefix("order-")), last);
        runPast(follow(orders.follow().tag("a")), last);
        runPast(follow(orders.follow().stream(neighbor, 1)), append(neighbor, PAID));
    }

    @Test
    void snapshotsAndReceipts_areNoGaps() {
        for (int i = 0; i < 2; i++) {
            appendRaw("order-{a}~", "Snapshot");
            appendRaw("request:{a}", "RequestCompleted");
        }
        client.trimBefore("order-{a}~", 1);
        client.trimBefore("request:{a}", 1);
        Appended last = append("order-{a}", PLACED);

        runPast(follow(orders.follow()), last);
        runPast(project(projection), last);
        runPast(orders.processor("mails", 1).forEach(stored -> seen.add(stored.stream())), last);
        runPast(follow(raw.follow().streamsWithPrefix("order-")), last);
        assertThat(seen).hasSize(4).containsOnly("order-{a}");

        client.erase("request:{a}", CommandId.of("erase"));
        raw.processor("all", 1).tables("no_rows").rebuild(database, _ -> {});
    }

    @Test
    void erasedEvent_stopsOnlyProjectionsThatSelectIt() {
        append("order-{a}1", PLACED);
        client.erase("order-{a}1", CommandId.of("erase"));
        Appended last = append("order-{a}2", PAID);

        assertStops(project(projection), "onDeletion");
        assertStops(project(raw.processor("raw", 1).tables("no_rows")), "onDeletion");
        assertThat(seen).isEmpty();

        runPast(follow(orders.follow()), last);
        runPast(orders.processor("mails", 1).forEach(_ -> {}), last);
        runPast(
                project(
                        orders.processor("paid", 1)
                                .tables("no_rows")
                                .only(OrderFixture.Paid.class)),
                last);
        runPast(project(projection.allowExpired()), last);
    }

    @Test
    void erasedEvent_ofATypeThatIsSelectedLate_isMissed() {
        append("order-{a}1", PLACED);
        client.erase("order-{a}1", CommandId.of("erase"));
        runPast(project(projection.only(OrderFixture.Paid.class)), append("order-{a}2", PAID));

        assertThatThrownBy(project(projection)::join).isInstanceOf(MissedEventsException.class);
    }

    @Test
    void expiredEvents_stopAProjectionThatSelectsMore_andNotItsEarlierRelease() {
        Processor<OrderFixture.Event> earlier = projection.only(OrderFixture.Paid.class);
        append("order-1", PLACED);
        runPast(project(earlier), append("order-1", PAID));
        client.trimBefore("order-1", 1);

        assertStops(project(projection), "selects more events");

        runPast(project(earlier), append("order-1", PAID));
        runPast(project(projection.missedEvents(MissedEvents.SKIP)), append("order-1", PLACED));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onDeletion_receivesTheDeletionsOfSelectedStreams_afterTheirEvents(boolean isByPartition) {
        Processor<OrderFixture.Event> selected =
                (isByPartition ? projection.byPartition() : projection)
                        .streamsWithPrefix("order-")
                        .onDeletion((_, deletion) -> seen.add(deletion));
        append("order-{a}1", PLACED);
        runPast(project(selected), append("order-{a}2", PLACED));
        append("order-{a}1", PAID);
        appendRaw("order-{a}1~", "Snapshot");
        append("cart-{a}", PLACED);
        client.erase("order-{a}1", CommandId.of("erase"));
        client.erase("cart-{a}", CommandId.of("erase"));
        client.trimBefore("order-{a}2", 1);

        runPast(project(selected), append("order-{a}3", PLACED));

        assertThat(seen)
                .containsExactly(
                        "order-{a}1",
                        "order-{a}2",
                        new Deletion(Deletion.Kind.ERASED, "order-{a}1", 0, 1),
                        new Deletion(Deletion.Kind.TRIMMED, "order-{a}2", 0, 0),
                        "order-{a}3");
    }

    @Test
    void onDeletion_receivesNoSnapshotsOrDeadlines() {
        orders.decide(transaction -> {
            transaction.append("order-{a}", PLACED);
            transaction.later("order-{a}", Duration.ofDays(1), PAID);
            return true;
        });
        appendRaw("order-{a}~", "Snapshot");
        client.erase("order-{a}", CommandId.of("erase"));

        runPast(
                project(projection.onDeletion((_, deletion) -> seen.add(deletion))),
                append("cart-{a}", PLACED));

        assertThat(seen)
                .containsExactly(new Deletion(Deletion.Kind.ERASED, "order-{a}", 0, 0), "cart-{a}");
    }

    @Test
    void erasedEvent_underThePrefixOfReceipts_isNotOmitted() {
        append("request:{a}", PLACED);
        client.erase("request:{a}", CommandId.of("erase"));
        Appended last = append("order-{a}", PLACED);

        assertThatThrownBy(() -> projection.rebuild(database, _ -> fail("must not clear")))
                .isInstanceOf(ExpiredEventsException.class);
        runPast(project(projection.onDeletion((_, deletion) -> seen.add(deletion.stream()))), last);

        assertThat(seen).containsExactly("request:{a}", "order-{a}");
    }

    @Test
    void failedDeletions_areParked_andRetriedInAllPartitions() {
        for (int i = 0; i < 4; i++) {
            append("order-" + i, PLACED);
            client.erase("order-" + i, CommandId.of("erase"));
        }
        AtomicBoolean isFixed = new AtomicBoolean();
        var _ =
                project(
                        projection.onDeletion((_, deletion) -> {
                            assertThat(isFixed).isTrue();
                            seen.add(deletion.stream());
                        }));
        ParkedEvents parked = projection.parked(database);
        ProcessorTest.await(() -> parked.list().size() == 4);

        isFixed.set(true);
        parked.retry("$erased");

        ProcessorTest.await(() -> parked.list().isEmpty());
        assertThat(seen).hasSize(4);
    }

    @Test
    void rebuild_findsGaps_beforeItClearsAnything() {
        append("cart-1", PLACED);
        append("order-1", PLACED);
        client.trimBefore("cart-1", 1);
        client.erase("order-1", CommandId.of("erase"));
        Processor<OrderFixture.Event> selected = projection.streamsWithPrefix("order-");

        assertThatThrownBy(() ->
                        projection
                                .streamsWithPrefix("cart-")
                                .rebuild(database, _ -> fail("must not clear")))
                .isInstanceOf(ExpiredEventsException.class)
                .hasMessageContaining("stream cart-1");
        assertThatThrownBy(() -> selected.rebuild(database, _ -> fail("must not clear")))
                .isInstanceOf(ExpiredEventsException.class)
                .hasMessageContaining("stream order-1");

        selected.onDeletion((_, _) -> {}).rebuild(database, _ -> seen.add("cleared"));
        projection.allowExpired().rebuild(database, _ -> seen.add("cleared"));
        assertThat(seen).hasSize(2);
    }
}
