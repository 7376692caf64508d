package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.sierra.client.Appended;
import io.sierra.client.Codec;
import io.sierra.client.CommandId;
import io.sierra.client.Decider;
import io.sierra.client.DivergedException;
import io.sierra.client.EventName;
import io.sierra.client.EventTypes;
import io.sierra.client.Following;
import io.sierra.client.Jackson3Codec;
import io.sierra.client.Positions;
import io.sierra.client.Processor;
import io.sierra.client.RawEvent;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.client.test.InMemoryEventStore.CommandException;
import io.sierra.client.test.InMemoryEventStore.NewEvent;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.testing.RealServer;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.ScaledTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that consumers stop when the store's history is replaced, and only then. */
@IntegrationTest
class DivergenceTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String STREAM = "{shop}:order";
    private static final OrderFixture.Event PLACED =
            new OrderFixture.Placed("c", BigDecimal.TEN, "EUR");

    private InMemoryEventStore store = new InMemoryEventStore();
    private InMemoryServer server = new InMemoryServer(store);
    private final FaultyProxy proxy = new FaultyProxy(addressOf(server));
    private final SierraClient client = SierraClient.builder().nodes(proxy.address()).connect();
    private final TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
    private final Processor<OrderFixture.Event> totals = orders.processor("totals", 1);
    private final AtomicInteger handled = new AtomicInteger();

    @EventName(value = "OrderPlaced", version = 2)
    record Noted() {}

    DivergenceTest() throws IOException {}

    @AfterEach
    void close() throws IOException {
        client.close();
        proxy.close();
        server.close();
    }

    private static InetSocketAddress addressOf(InMemoryServer server) {
        int port = Integer.parseInt(server.address().replaceFirst(".*:", ""));
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), port);
    }

    private Appended place(int events) {
        return orders.append(STREAM, ExpectedVersion.any(), Collections.nCopies(events, PLACED));
    }

    /** Appends an event to the same partition that typed consumers filter out. */
    private Appended appendFiltered() {
        return client.store(EventTypes.raw())
                .append("{shop}:other", ExpectedVersion.any(), new RawEvent("Other", new byte[0]));
    }

    /** Restores a backup that ends with {@code last}, and adds events before clients return. */
    private void restore(Appended last, int newEvents) throws IOException, CommandException {
        InMemoryEventStore restored = new InMemoryEventStore();
        for (InMemoryEvent event : store.call(() -> store.partition(last.partition()).events())) {
            if (event.sequence() <= last.lastSequence()) {
                NewEvent copy =
                        new NewEvent(
                                event.stream(),
                                event.name(),
                                event.id(),
                                ExpectedVersion.any(),
                                event.timestampMillis(),
                                event.payload(),
                                event.metadata());
                restored.append(event.key(), List.of(), List.of(copy));
            }
        }
        replaceStore(restored, newEvents);
    }

    private void replaceStore(InMemoryEventStore replacement, int newEvents) throws IOException {
        InMemoryServer old = server;
        store = replacement;
        server = new InMemoryServer(replacement);
        try (SierraClient writer = SierraClient.builder().nodes(server.address()).connect()) {
            for (int i = 0; i < newEvents; i++) {
                writer.store(OrderFixture.TYPES).append(STREAM, ExpectedVersion.any(), PLACED);
            }
        }
        proxy.redirect(addressOf(server));
        old.close();
        proxy.cut();
        client.command("PING").join();
    }

    private static void awaitPast(Subscription consumer, Appended appended) {
        assertThat(consumer.awaitPast(appended, TIMEOUT)).as("%s", consumer.state()).isTrue();
    }

    private static void stopAfter(Subscription consumer, Appended appended) {
        awaitPast(consumer, appended);
        consumer.close();
        consumer.join();
    }

    private void assertDiverges(Subscription consumer, String message) {
        assertThatThrownBy(() -> assertTimeoutPreemptively(TIMEOUT, consumer::join))
                .isInstanceOf(DivergedException.class)
                .hasMessageContaining(message);
        assertThat(client.divergence()).isPresent();
        consumer.close();
    }

    private Subscription project(DataSource database) {
        return totals.tables(TestDatabases.emptyTable(database))
                .byPartition()
                .intoSql(database, (_, events) -> handled.addAndGet(events.size()));
    }

    @Test
    void subscriptions_stop_ifStoreIsShorterThanTheirPosition() throws Exception {
        Appended backup = place(2);
        Appended lost = place(3);
        Subscription all = orders.follow().start(_ -> {});
        Subscription one = orders.follow().stream(STREAM, 0).start(_ -> {});
        awaitPast(all, lost);
        awaitPast(one, lost);

        restore(backup, 0);

        assertDiverges(all, "but the partition ends at 2: the store was restored");
        assertDiverges(one, "but the stream ends at 2");
        assertThat(client.divergence()).as("after both are closed").isEmpty();
    }

    @Test
    void streamSubscriptionWithoutAnEvent_stops_ifTheEventBeforeItsStartWasReplaced()
            throws Exception {
        Appended backup = place(2);
        place(3);
        CountDownLatch caughtUp = new CountDownLatch(1);
        Subscription idle =
                orders.follow().stream(STREAM, 5)
                        .onCaughtUp(_ -> caughtUp.countDown())
                        .start(_ -> {});
        assertThat(caughtUp.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();

        restore(backup, 10);

        assertDiverges(idle, "has read event 4 of stream");
    }

    @Test
    void streamSubscription_rejectsPositionsWithoutAVersion() {
        Following<OrderFixture.Event> following = orders.follow().stream(STREAM, 0);

        assertThatThrownBy(() -> following.from(Positions.parse("0=17:16:9f6b507b")).start(_ -> {}))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("toCheckpoint()");
    }

    @Test
    void subscription_stops_ifOnlyFilteredEventsWereReplaced() throws Exception {
        Appended backup = place(2);
        Subscription running = orders.follow().start(_ -> {});
        awaitPast(running, appendFiltered());
        String saved = running.positions().toCheckpoint();

        restore(backup, 5);

        assertDiverges(running, "has read event 2 of partition");
        assertDiverges(
                orders.follow().tag("shop").from(Positions.parse(saved)).start(_ -> {}),
                "subscribe from the start");
    }

    @Test
    void positions_keepTheirEarlierFormat() {
        Positions positions = Positions.parse("5=3:2:ffffffff 0=17");

        assertThat(positions).hasToString("0=17 5=3").isEqualTo(Positions.parse("0=17 5=3"));
        assertThat(positions.toCheckpoint()).isEqualTo("0=17 5=3:2:ffffffff");
        assertThatThrownBy(() -> Positions.parse("0=17:16")).hasMessageContaining("invalid");
    }

    @Test
    void awaitPast_isFalse_beforeTheSubscriptionNoticesTheRestore() throws Exception {
        Appended backup = place(1);
        Appended lost = place(3);
        CountDownLatch isBusy = new CountDownLatch(1);
        CompletableFuture<Void> resume = new CompletableFuture<>();
        Subscription busy =
                orders.follow()
                        .onCaughtUp(_ -> {
                            isBusy.countDown();
                            resume.join();
                        })
                        .start(_ -> {});
        try {
            assertThat(isBusy.await(TIMEOUT.toSeconds(), TimeUnit.SECONDS)).isTrue();
            awaitPast(busy, lost);

            restore(backup, 0);

            assertThat(busy.awaitPast(place(1), TIMEOUT)).isFalse();
        } finally {
            resume.complete(null);
        }
    }

    @ParameterizedTest
    @MethodSource("io.sierra.client.test.TestDatabases#kinds")
    @ScaledTest
    void awaitPast_isFalse_ifAnotherInstanceStoredTheCheckpointBeforeTheRestore(String kind)
            throws Exception {
        DataSource database = TestDatabases.open(kind);
        Appended backup = place(1);
        Appended lost = place(3);
        stopAfter(project(database), lost);
        Subscription withoutPartitions =
                totals.tables(TestDatabases.emptyTable(database))
                        .share(999, 1000)
                        .intoSql(database, (_, _) -> {});
        awaitPast(withoutPartitions, lost);

        restore(backup, 0);

        assertThat(withoutPartitions.awaitPast(place(1), TIMEOUT)).isFalse();
        assertThat(withoutPartitions.awaitPast(place(2), TIMEOUT)).isFalse();
    }

    @ParameterizedTest
    @MethodSource("io.sierra.client.test.TestDatabases#kinds")
    @ScaledTest
    void projection_stops_afterStoreHasGrownPastItsCheckpoint(String kind) throws Exception {
        DataSource database = TestDatabases.open(kind);
        Appended backup = place(2);
        Subscription running = project(database);
        awaitPast(running, place(3));

        restore(backup, 10);

        assertDiverges(running, "totals-1 has read event 4");
        assertDiverges(project(database), "Increase the version of the processor");
        assertThat(handled).hasValue(5);

        TestDatabases.run(
                database, "UPDATE sierra_positions SET next_sequence = 2 WHERE next_sequence > 2");
        stopAfter(project(database), place(1));
        assertThat(handled).as("after an operator rewound the position").hasValue(16);
    }

    @ParameterizedTest
    @MethodSource("io.sierra.client.test.TestDatabases#kinds")
    @ScaledTest
    void projection_acceptsPositionsOfOlderClients_andAnchorsThem(String kind) throws Exception {
        DataSource database = TestDatabases.open(kind);
        Appended backup = place(2);
        stopAfter(project(database), backup);
        place(3);
        TestDatabases.run(
                database, "UPDATE sierra_positions SET next_sequence = 5 WHERE next_sequence = 2");
        Subscription upgraded = project(database);
        ProcessorTest.await(() -> upgraded.positions().toCheckpoint().contains("=5:4:"));
        upgraded.close();
        upgraded.join();

        restore(backup, 10);

        assertDiverges(project(database), "has read event 4");
        assertThat(handled).hasValue(2);
    }

    @Test
    void reaction_continuesFromBeforeTheBackupsEnd_andStopsAfterIt(@TempDir Path folder)
            throws Exception {
        Appended first = place(2);
        stopAfter(totals.forEach(folder, _ -> handled.incrementAndGet()), first);
        place(3);

        restore(first, 1);
        stopAfter(totals.forEach(folder, _ -> handled.incrementAndGet()), place(1));
        assertThat(handled).hasValue(4);

        restore(first, 10);
        assertDiverges(totals.forEach(folder, _ -> {}), "has read event 3");
    }

    @Test
    @SystemTest
    void reactions_areToldHowToRecover(@TempDir Path folder) throws Exception {
        Appended backup = place(2);
        Subscription inFile = totals.forEach(folder, _ -> {});
        Subscription inStore = orders.processor("mails", 1).forEach(_ -> {});
        Appended lost = place(3);
        awaitPast(inFile, lost);
        awaitPast(inStore, lost);

        restore(backup, 0);

        assertDiverges(inFile, "repeats the side effects of all events, unless it starts from now");
        assertDiverges(inStore, "Restart the application");
    }

    @Test
    void commandHandler_rejectsCachedState_ifTheStreamHasOtherEvents() throws Exception {
        var handler = orders.handler(OrderFixture.RULES);
        var reader = orders.handler(OrderFixture.RULES);
        OrderFixture.Command add = new OrderFixture.Add(BigDecimal.ONE);
        Appended backup = place(1);
        handler.handle(STREAM, add);
        assertThat(reader.state(STREAM).events()).isEqualTo(2);

        restore(backup, 1); // the stream is at the cached version again

        assertThatThrownBy(() -> handler.handle(STREAM, add))
                .isInstanceOf(DivergedException.class)
                .hasMessageContaining("Restart the application");
        assertThatThrownBy(() -> reader.state(STREAM)).isInstanceOf(DivergedException.class);
        assertThat(orders.read(STREAM)).hasSize(2);
        assertThat(client.divergence()).isPresent();
    }

    /** A command encodes its event twice: before and after the last check of the cached state. */
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void commandHandler_noticesARestoreDuringACommand(int encodingsBeforeRestore) {
        Appended backup = place(1);
        place(1);
        AtomicInteger left = new AtomicInteger();
        Codec json = new Jackson3Codec();
        Codec restoring =
                new Codec() {
                    @Override
                    public byte[] encode(Object value) {
                        if (left.decrementAndGet() == 0) {
                            assertThatNoException().isThrownBy(() -> restore(backup, 1));
                        }
                        return json.encode(value);
                    }

                    @Override
                    public <T> T decode(byte[] bytes, Class<T> type) {
                        return type.cast(new Noted());
                    }
                };
        EventTypes<Noted> types = EventTypes.of(Noted.class, restoring).unchanged("OrderPlaced", 1);
        var _ = types.storedAndRead(new Noted()); // the first event of a class is encoded once more
        var handler =
                client.store(types)
                        .handler(
                                Decider.<String, Integer, Noted>of(
                                        0,
                                        (_, _) -> List.of(new Noted()),
                                        (count, _) -> count + 1));
        left.set(encodingsBeforeRestore);

        assertThatThrownBy(
                        () -> {
                            handler.handle(STREAM, "note");
                            var _ = handler.state(STREAM);
                        })
                .isInstanceOf(DivergedException.class);
        assertThat(client.store(EventTypes.raw()).read(STREAM)).hasSize(1 + encodingsBeforeRestore);
    }

    @Test
    void erasuresAndTrims_causeNoFalseAlarm() throws Exception {
        try (RealServer real = new RealServer()) {
            proxy.redirect(real.address());
            proxy.cut();
            var handler = orders.handler(OrderFixture.RULES);
            List<Runnable> deletions =
                    List.of(
                            () -> client.erase(STREAM, CommandId.of("erase")),
                            () -> client.trimAll(STREAM, CommandId.of("delete")));
            for (Runnable deletion : deletions) {
                Subscription before = orders.follow().start(_ -> {});
                stopAfter(before, place(2));
                var _ = handler.state(STREAM);

                deletion.run();
                proxy.cut();

                Positions saved = Positions.parse(before.positions().toCheckpoint());
                stopAfter(orders.follow().from(saved).start(_ -> {}), appendFiltered());
                handler.handle(STREAM, new OrderFixture.Add(BigDecimal.ONE));
            }
        }
    }

    @Test
    void unavailablePartition_doesNotHoldBackTheOthers() throws Exception {
        AtomicBoolean isAvailable = new AtomicBoolean(true);
        int partition = place(1).partition();
        replaceStore(
                new InMemoryEventStore() {
                    @Override
                    long lastSequence(int asked) throws CommandException {
                        if (asked == partition && !isAvailable.get()) {
                            throw new CommandException("TRYAGAIN the partition has no leader");
                        }
                        return super.lastSequence(asked);
                    }
                },
                /* newEvents= */ 1);
        Appended held = place(1);
        Appended other = orders.append("other", ExpectedVersion.any(), PLACED);
        assertThat(other.partition()).isNotEqualTo(partition);
        isAvailable.set(false);

        List<String> streams = Collections.synchronizedList(new ArrayList<>());
        Subscription running =
                orders.follow()
                        .byPartition()
                        .from(Positions.parse(partition + "=1"))
                        .start(event -> streams.add(event.stream()));
        awaitPast(running, other);
        assertThat(running.state().reason()).contains("unavailable partitions [" + partition);

        isAvailable.set(true);
        awaitPast(running, held);
        assertThat(streams).containsExactly("other", STREAM);
    }
}
