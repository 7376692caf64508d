package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.fail;

import io.sierra.client.Appended;
import io.sierra.client.CommandId;
import io.sierra.client.Deletion;
import io.sierra.client.EventTypes;
import io.sierra.client.ExpiredEventsException;
import io.sierra.client.Following;
import io.sierra.client.MissedEvents;
import io.sierra.client.ParkedEvents;
import io.sierra.client.Positions;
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
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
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

    private static final Pattern ADVICE =
            Pattern.compile("allowExpired\\(Instant.parse\\(\"(.*?)\"\\)\\)");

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

    /** Returns the time that the failure advises to accept. */
    private static Instant assertStops(Subscription running, String cause) {
        assertThatThrownBy(running::join)
                .isInstanceOf(ExpiredEventsException.class)
                .hasMessageContaining(cause);
        return advisedTimeIn(running.state().reason());
    }

    private static Instant advisedTimeIn(String message) {
        Matcher advice = ADVICE.matcher(message);
        assertThat(advice.find()).as(message).isTrue();
        awaitNextMillisecond();
        return Instant.parse(advice.group(1));
    }

    /** A trim in the millisecond of a consumer's start counts as a later one. */
    private static void awaitNextMillisecond() {
        long now = System.currentTimeMillis();
        while (System.currentTimeMillis() <= now) {
            Thread.onSpinWait();
        }
    }

    private void trimBefore(String stream, long version) {
        client.trimBefore(stream, version);
        awaitNextMillisecond();
    }

    private void delete(String stream) {
        client.trimAll(stream, new CommandId(UUID.randomUUID()));
        awaitNextMillisecond();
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
    @ValueSource(strings = {"time", "partition", "tag"})
    void follow_startsAtWhatExists_andReceivesTheEventsOfLaterTrims(String scope) {
        append("order-{a}1", PLACED);
        delete("order-{a}1");
        Following<OrderFixture.Event> following =
                switch (scope) {
                    case "partition" -> orders.follow().byPartition();
                    case "tag" -> orders.follow().tag("a");
                    default -> orders.follow();
                };
        AtomicReference<@Nullable Positions> saved = new AtomicReference<>();
        try (Subscription running = follow(following.onCaughtUp(saved::set))) {
            Appended deleted = append("order-{a}2", PLACED);
            delete("order-{a}2");
            assertThat(running.awaitPast(deleted, TIMEOUT)).isTrue();
            saved.set(null);
            append("order-{a}2~", PLACED); // makes it report its positions at once
            ProcessorTest.await(() -> saved.get() != null);
        }
        String checkpoint = Objects.requireNonNull(saved.get()).toCheckpoint();
        assertThat(checkpoint).doesNotContain("@");

        Appended last = append("order-{a}3", PLACED);
        delete("order-{a}3");
        runPast(follow(following.from(Positions.parse(checkpoint))), last);
        seen.remove("order-{a}2~"); // either subscription may have delivered it
        assertThat(seen).containsExactly("order-{a}2", "order-{a}3");
    }

    @Test
    void checkpoint_keepsTheStart_untilTheSubscriptionHasCaughtUp() {
        append("order-1", PLACED);
        append("order-2", PLACED);
        append("order-3", PLACED);
        Appended last = append("order-4", PLACED);
        delete("order-3");
        Subscription failing =
                orders.follow().start(stored -> assertThat(stored.stream()).isEqualTo("order-1"));
        assertThatThrownBy(failing::join).hasMessageContaining("order-2");
        delete("order-2");

        String checkpoint = failing.positions().toCheckpoint();
        runPast(follow(orders.follow().from(Positions.parse(checkpoint))), last);
        assertThat(seen).containsExactly("order-2", "order-4");
    }

    @Test
    void streamSubscription_stopsAtTrimmedEvents_butNotAtAnEarlierDeletion() {
        append("order-1", PLACED);
        Appended last = append("order-1", PAID);
        trimBefore("order-1", 1);
        Following<OrderFixture.Event> following = orders.follow().stream("order-1", 0);

        assertThatThrownBy(follow(following)::join)
                .isInstanceOf(ExpiredEventsException.class)
                .hasMessageContaining("Start at version 1");
        assertThatThrownBy(() -> follow(following.allowExpired(Instant.now())))
                .isInstanceOf(IllegalArgumentException.class);
        assertThat(seen).isEmpty();
        runPast(follow(following.allowExpired()), last);

        delete("order-1");
        runPast(follow(following), append("order-1", PLACED));
        assertThat(seen).hasSize(2);
    }

    @Test
    void streamSubscription_stopsAtADeletionWhileItIsDisconnected() throws IOException {
        append("order-1", PLACED);
        delete("order-1");
        try (FaultyProxy proxy = new FaultyProxy(store.address);
                SierraClient remote =
                        SierraClient.builder()
                                .nodes(proxy.address())
                                .withoutDiscovery()
                                .connect()) {
            Subscription running =
                    follow(remote.store(OrderFixture.TYPES).follow().stream("order-1", 0));
            proxy.setDown(true);
            proxy.cut();
            append("order-1", PLACED);
            delete("order-1");
            append("order-1", PAID);
            proxy.setDown(false);

            assertThatThrownBy(running::join)
                    .isInstanceOf(ExpiredEventsException.class)
                    .hasMessageContaining("events 1 to 1");
        }
        assertThat(seen).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"file", "stream", "table", "projection"})
    void processor_keepsItsStart_acrossRestarts(String kind, @TempDir Path folder) {
        append("order-1", PLACED);
        delete("order-1");
        Processor<OrderFixture.Event> mails = orders.processor("mails", 1);
        Processor.EventHandler<OrderFixture.Event> handler = stored -> seen.add(stored.stream());
        Supplier<Subscription> start =
                () ->
                        switch (kind) {
                            case "file" -> mails.forEach(folder, handler);
                            case "stream" -> mails.forEach(handler);
                            case "table" -> mails.forEach(database, handler);
                            default -> project(projection.onDeletion((_, _) -> {}));
                        };
        runPast(start.get(), append("order-2", PLACED));

        Appended last = append("order-3", PLACED);
        delete("order-3");
        runPast(start.get(), last);
        assertThat(seen).containsExactly("order-2", "order-3");
    }

    @Test
    void checkpointsWithoutAStart_receiveTheEventsOfAllTrims() throws SQLException {
        runPast(project(projection), append("order-1", PLACED));
        TestDatabases.run(database, "DELETE FROM sierra_selections WHERE processor LIKE '%#since'");
        Appended last = append("order-2", PLACED);
        delete("order-2");

        runPast(project(projection), last);
        assertThat(seen).containsExactly("order-1", "order-2");
    }

    @Test
    void reaction_thatDeletesItsStreamAndFails_isRetried() {
        Processor<OrderFixture.Event> mails = orders.processor("mails", 1).retry(0, Duration.ZERO);
        Subscription running =
                mails.forEach(stored -> {
                    delete(stored.stream());
                    seen.add(stored.event());
                    assertThat(seen).hasSizeGreaterThan(1);
                });
        Appended last = append("order-1", PLACED);
        assertThat(running.awaitPast(last, TIMEOUT)).isFalse();

        mails.parked().retry("order-1");
        ProcessorTest.await(() -> mails.parked().list().isEmpty());
        runPast(running, last);
        assertThat(seen).containsExactly(PLACED, PLACED);
    }

    @Test
    void deletionOfAParkedStream_followsItsRetriedEvents() {
        AtomicBoolean isFixed = new AtomicBoolean();
        var _ =
                projection
                        .onDeletion((_, deletion) -> seen.add(deletion.kind()))
                        .intoSql(
                                database,
                                (_, events) -> {
                                    assertThat(isFixed).isTrue();
                                    events.forEach(stored -> seen.add(stored.event()));
                                });
        append("order-1", PLACED);
        delete("order-1");
        ParkedEvents parked = projection.parked(database);
        ProcessorTest.await(() -> parked.list().size() == 2);

        isFixed.set(true);
        parked.retry("order-1");
        ProcessorTest.await(() -> parked.list().isEmpty());
        assertThat(seen).containsExactly(PLACED, Deletion.Kind.TRIMMED);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void acceptedTime_coversEarlierGaps_butNoLaterErasure(boolean isByPartition) {
        Processor<OrderFixture.Event> strict =
                (isByPartition ? projection.byPartition() : projection)
                        .streamsWithPrefixes("order-", "cart-");
        append("other-{a}", PLACED);
        delete("other-{a}");
        append("order-{a}1", PLACED);
        delete("order-{a}1");
        Processor<OrderFixture.Event> accepting =
                strict.allowExpired(assertStops(project(strict), "'order-{a}1' have expired"));
        runPast(project(accepting), append("order-{a}2", PLACED));

        append("order-{a}3", PLACED);
        client.erase("order-{a}3", CommandId.of("erase"));
        Instant later = assertStops(project(accepting), "'order-{a}3', was erased");
        runPast(project(strict.allowExpired(later)), append("order-{a}4", PLACED));
        assertThat(seen).containsExactly("order-{a}2", "order-{a}4");
    }

    @Test
    void rebuild_withOnDeletion_startsAgainAtWhatExists() {
        Processor<OrderFixture.Event> deleting = projection.onDeletion((_, _) -> {});
        runPast(project(deleting), append("order-1", PLACED));
        append("order-2", PLACED);
        delete("order-1");

        deleting.rebuild(database, _ -> seen.clear());
        delete("order-2");
        runPast(project(deleting), append("order-3", PLACED));
        assertThat(seen).containsExactlyInAnyOrder("order-2", "order-3");

        trimBefore("order-3", 1);
        Throwable failure =
                catchThrowable(() -> deleting.rebuild(database, _ -> fail("must not clear")));
        assertThat(failure)
                .isInstanceOf(ExpiredEventsException.class)
                .hasMessageContaining("'order-3'");
        deleting.allowExpired(advisedTimeIn(failure.toString()))
                .rebuild(database, _ -> seen.clear());
        assertThat(seen).isEmpty();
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
        trimBefore(neighbor, 1);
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
        trimBefore("order-{a}~", 1);
        trimBefore("request:{a}", 1);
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
    void erasedEvent_ofATypeThatIsSelectedLate_isAGap() {
        append("order-{a}1", PLACED);
        client.erase("order-{a}1", CommandId.of("erase"));
        runPast(project(projection.only(OrderFixture.Paid.class)), append("order-{a}2", PAID));

        Instant time = assertStops(project(projection), "selects more events");
        runPast(project(projection.allowExpired(time)), append("order-{a}2", PLACED));
    }

    @Test
    void expiredEvents_stopAProjectionThatSelectsMore_andNotItsEarlierRelease() {
        Processor<OrderFixture.Event> earlier = projection.only(OrderFixture.Paid.class);
        append("order-1", PLACED);
        runPast(project(earlier), append("order-1", PAID));
        trimBefore("order-1", 1);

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
        trimBefore("order-{a}2", 1);

        runPast(project(selected), append("order-{a}3", PLACED));

        assertThat(seen)
                .containsExactly(
                        "order-{a}1",
                        "order-{a}2",
                        new Deletion(Deletion.Kind.ERASED, "order-{a}1", 0, 1),
                        new Deletion(Deletion.Kind.TRIMMED, "order-{a}2", 0, 0),
                        "order-{a}3");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void onDeletion_withTheMostPrefixes_ignoresTheTrimsOfOtherStreams(boolean isByPartition) {
        String[] more = IntStream.range(1, 32).mapToObj(i -> "t" + i + "-").toArray(String[]::new);
        Processor<OrderFixture.Event> selected =
                (isByPartition ? projection.byPartition() : projection)
                        .streamsWithPrefixes("order-", more)
                        .onDeletion((_, deletion) -> seen.add(deletion.kind()));
        append("sensor-{a}", PLACED);
        trimBefore("sensor-{a}", 1);
        Subscription running = project(selected);
        append("t1-{a}", PLACED);
        delete("t1-{a}");

        runPast(running, append("order-{a}", PLACED));
        assertThat(seen).containsExactly("t1-{a}", Deletion.Kind.TRIMMED, "order-{a}");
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
    void onDeletion_receivesErasuresUnderThePrefixOfReceipts() {
        append("request:{a}", PLACED);
        client.erase("request:{a}", CommandId.of("erase"));
        Appended last = append("order-{a}", PLACED);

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
        trimBefore("cart-1", 1);
        client.erase("order-1", CommandId.of("erase"));
        Processor<OrderFixture.Event> selected = projection.streamsWithPrefix("order-");

        assertThatThrownBy(() ->
                        projection
                                .streamsWithPrefix("cart-")
                                .rebuild(database, _ -> fail("must not clear")))
                .isInstanceOf(ExpiredEventsException.class)
                .hasMessageContaining("stream 'cart-1'");
        assertThatThrownBy(() -> selected.rebuild(database, _ -> fail("must not clear")))
                .isInstanceOf(ExpiredEventsException.class)
                .hasMessageContaining("stream 'order-1'");

        selected.onDeletion((_, _) -> {}).rebuild(database, _ -> seen.add("cleared"));
        projection.allowExpired().rebuild(database, _ -> seen.add("cleared"));
        assertThat(seen).hasSize(2);
    }
}
