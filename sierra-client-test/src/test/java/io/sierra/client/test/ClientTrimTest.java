package io.sierra.client.test;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.sierra.client.Appended;
import io.sierra.client.CommandHandler;
import io.sierra.client.CommandHandler.Outcome;
import io.sierra.client.CommandId;
import io.sierra.client.ConflictException;
import io.sierra.client.EventTypes;
import io.sierra.client.ExpiredEventsException;
import io.sierra.client.Metadata;
import io.sierra.client.Processor;
import io.sierra.client.Processor.EventHandler;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.RefusedException;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TrimMode;
import io.sierra.client.Trimmed;
import io.sierra.client.TypedEvents;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.id.StreamId;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RealServer;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.ScaledTest;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests trimming, against both the in-memory store and a real server. */
@ParameterizedClass(name = "server: {0}")
@MethodSource("io.sierra.client.test.StoreUnderTest#kinds")
@ScaledTest
@IntegrationTest
class ClientTrimTest {
    private static final OrderFixture.Event PLACED =
            new OrderFixture.Placed("客户-9", BigDecimal.TEN, "EUR");
    private static final OrderFixture.Command ADD = new OrderFixture.Add(BigDecimal.ONE);
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /** The stream id. Its tag puts the snapshots in the same partition as the stream. */
    private static final String STREAM = "{größe}";

    private static final String SNAPSHOTS = STREAM + "~";

    private final @Nullable RealServer server;
    private final SierraClient client;
    private final TypedEvents<OrderFixture.Event> orders;
    private final TypedEvents<RawEvent> raw;

    ClientTrimTest(boolean isReal) throws IOException {
        server = isReal ? new RealServer() : null;
        client = TestStore.open(server == null ? null : "127.0.0.1:" + server.address().getPort());
        orders = client.store(OrderFixture.TYPES);
        raw = client.store(EventTypes.raw());
    }

    @AfterEach
    void close() throws IOException {
        client.close();
        if (server != null) {
            server.close();
        }
    }

    private Appended append(int events) {
        return orders.append(STREAM, ExpectedVersion.any(), Collections.nCopies(events, PLACED));
    }

    private long newestMillis() {
        return raw.read(STREAM).backwards().iterator().next().time().toEpochMilli();
    }

    private Trimmed delete() {
        return client.trimAll(STREAM, new CommandId(UUID.randomUUID()));
    }

    private CommandHandler<OrderFixture.Command, OrderFixture.State, OrderFixture.Event> handler() {
        return orders.handler(OrderFixture.RULES).attempts(2);
    }

    private CommandHandler<OrderFixture.Command, OrderFixture.State, OrderFixture.Event>
            withSnapshots(int every) {
        return handler().snapshots(every, OrderFixture.State.class, 1);
    }

    private static OrderFixture.State state(long open, int events) {
        return new OrderFixture.State(BigDecimal.valueOf(open), events);
    }

    private List<Long> versions(String stream) {
        return raw.read(stream).allowTrimmed().stream().map(Recorded::version).toList();
    }

    private void awaitVersions(String stream, Long... versions) throws InterruptedException {
        RealCluster.await(
                stream + " has " + List.of(versions),
                () -> versions(stream).equals(List.of(versions)));
    }

    @Test
    void trimBefore_rejectsAVersionBeyondTheEnd() {
        append(2);

        assertThatThrownBy(() -> client.trimBefore(STREAM, 3, TrimMode.FORCE))
                .hasMessageContaining("beyond the end of the stream");
        assertThat(client.trimBefore(STREAM, 2).events()).isEqualTo(2);
    }

    @Test
    void trim_ofUnacknowledgedEvents_requiresForce() {
        append(3);
        if (server != null) {
            client.command("XGROUP", "CREATE", STREAM, "mail", "0").join();
            assertThatThrownBy(this::delete)
                    .isInstanceOf(RefusedException.class)
                    .hasMessageStartingWith("UNACKED");
        }

        assertThat(client.trim(STREAM, 2, TrimMode.FORCE).events()).isOne();
        assertThat(client.trimBefore(STREAM, 2, TrimMode.FORCE).events()).isOne();
        assertThat(client.trimAll(STREAM, CommandId.of("1"), TrimMode.FORCE).events()).isOne();
    }

    @Test
    void repeatedDeletion_ignoresAStreamUnderAnotherKey() {
        String key = StreamId.of("cart").defaultPartitionKey().toString();
        client.command("EAPPEND", "keyed", "Added").join();
        client.command("EAPPEND", "keyed", "Added", "PARTITION_KEY", key).join();

        assertThat(client.trimAll("keyed", CommandId.of("1")).events()).isOne();
        assertThat(client.trimAll("keyed", CommandId.of("2")).events()).isZero();
    }

    @Test
    void trim_findsSnapshots_andNamesAnyOtherKey() {
        String key = StreamId.of("cart").defaultPartitionKey().toString();
        client.command("EAPPEND", "cart~", "Snapshot", "PARTITION_KEY", key).join();
        client.command("EAPPEND", "keyed", "Added", "PARTITION_KEY", key).join();

        assertThat(client.trim("cart~", 0).events()).isOne();
        assertThatThrownBy(() -> client.trim("keyed", 0))
                .hasMessageEndingWith("add PARTITION_KEY " + key);
    }

    @Test
    void trim_reportsRemovedRange_andReadsMaySkipIt() {
        Appended first = append(2);
        append(4);

        assertThat(client.trim(STREAM, 4)).isEqualTo(new Trimmed(STREAM, 2, 0, 1));
        assertThat(client.trimBefore(STREAM, 3)).isEqualTo(new Trimmed(STREAM, 1, 2, 2));
        assertThat(client.trim(STREAM, 3)).isEqualTo(new Trimmed(STREAM, 0, -1, -1));

        assertThat(orders.read(STREAM).allowTrimmed().notBefore(first))
                .extracting(Recorded::version)
                .containsExactly(3L, 4L, 5L);
        assertThat(orders.read(STREAM).allowTrimmed().backwards()).hasSize(3);
        assertThat(orders.readTag("größe").allowTrimmed()).hasSize(3);
        assertThatThrownBy(() -> client.trim(STREAM, -1))
                .hasMessage("keep must not be negative, but got -1");
    }

    @Test
    void deletedStream_isEmpty_andVersionsContinue() {
        append(2);
        CommandId request = CommandId.of("request");
        assertThat(client.trimAll(STREAM, request)).isEqualTo(new Trimmed(STREAM, 2, 0, 1));
        List<OrderFixture.Event> three = List.of(PLACED, PLACED, PLACED);

        assertThat(orders.append(STREAM, ExpectedVersion.empty(), three).lastVersion())
                .isEqualTo(4);

        assertThat(client.trimAll(STREAM, request))
                .as("once")
                .isEqualTo(new Trimmed(STREAM, 2, 0, 1));
        assertThatThrownBy(() -> orders.append(STREAM, ExpectedVersion.empty(), three))
                .isInstanceOf(ConflictException.class);
        delete();
        assertThat(orders.appendAsync(STREAM, ExpectedVersion.empty(), three).join().lastVersion())
                .isEqualTo(7);
    }

    @Test
    void handler_afterStreamDeletion_discardsCachedState() {
        append(3);
        var adding = handler().attempts(1);
        var placing = handler();
        var reading = handler();
        var late = handler();
        for (var handler : List.of(adding, placing, reading, late)) {
            assertThat(handler.state(STREAM)).isEqualTo(state(30, 3));
        }
        delete();

        assertThat(reading.state(STREAM)).isEqualTo(state(0, 0));
        assertThat(handler().state(STREAM)).isEqualTo(state(0, 0));
        assertThat(adding.handle(STREAM, ADD))
                .extracting(Outcome::state, Outcome::version)
                .containsExactly(state(1, 1), 3L);
        assertThat(late.handle(STREAM, ADD).state()).isEqualTo(state(2, 2));
        assertThat(handler().state(STREAM)).isEqualTo(state(2, 2));
        delete();
        assertThat(late.handle(STREAM, new OrderFixture.Place("c", BigDecimal.TEN)).events())
                .hasSize(1);
        assertThat(placing.state(STREAM)).isEqualTo(state(10, 1));
        assertThat(reading.handle(STREAM, ADD).state()).isEqualTo(state(11, 2));
    }

    @Test
    void handler_expiredEventsWithoutSnapshot_throws() {
        append(2);
        delete();
        append(3);
        var remembering = handler();
        assertThat(remembering.state(STREAM)).isEqualTo(state(30, 3));

        for (int keep : new int[] {1, 0}) {
            client.trim(STREAM, keep);
            assertThatThrownBy(() -> handler().handle(STREAM, ADD))
                    .isInstanceOf(ExpiredEventsException.class)
                    .hasMessage(
                            "events 2 to %d of stream {größe} have expired, and no snapshot covers"
                                    + " them",
                            4 - keep);
        }

        assertThat(remembering.handle(STREAM, ADD).state()).isEqualTo(state(31, 4));
    }

    @Test
    void snapshot_coversExpiredEvents_butNotEarlierGeneration() throws InterruptedException {
        append(4);
        withSnapshots(4).state(STREAM);
        awaitVersions(SNAPSHOTS, 0L);
        Recorded<RawEvent> snapshot = raw.read(SNAPSHOTS).iterator().next();
        raw.append(SNAPSHOTS, ExpectedVersion.any(), new RawEvent("OfAnotherProgram", new byte[0]));

        client.trim(STREAM, 0);
        assertThat(withSnapshots(100).handle(STREAM, ADD).state()).isEqualTo(state(41, 5));
        assertThat(withSnapshots(100).state(STREAM)).isEqualTo(state(41, 5));

        delete();
        assertThat(withSnapshots(4).state(STREAM)).isEqualTo(state(0, 0));
        assertThat(versions(SNAPSHOTS)).isEmpty();
        // A slow writer stores a late snapshot of the previous generation.
        raw.append(
                SNAPSHOTS,
                ExpectedVersion.any(),
                List.of(snapshot.event()),
                null,
                snapshot.metadata());
        assertThat(withSnapshots(100).handle(STREAM, ADD).state()).isEqualTo(state(1, 1));
        assertThat(withSnapshots(100).state(STREAM)).isEqualTo(state(1, 1));
    }

    @Test
    void handler_cachedEmptyState_detectsLaterAppendsEvenIfTrimmed() throws InterruptedException {
        var early = withSnapshots(100);
        var deleting = handler();
        assertThat(early.state(STREAM)).isEqualTo(state(0, 0));
        assertThat(deleting.state(STREAM)).isEqualTo(state(0, 0));
        append(4);
        withSnapshots(4).state(STREAM);
        awaitVersions(SNAPSHOTS, 0L);

        client.trim(STREAM, 0);
        assertThat(early.handle(STREAM, ADD).state()).isEqualTo(state(41, 5));

        delete();
        assertThat(deleting.handle(STREAM, ADD, CommandId.of("add"), Metadata.NONE))
                .extracting(Outcome::state, Outcome::repeated)
                .containsExactly(state(1, 1), false);
    }

    @Test
    void retriedCommand_whoseEventsHaveExpired_storesNothing() {
        CommandId id = CommandId.of("add");
        var handler = handler();
        handler.handle(STREAM, ADD, id, Metadata.NONE);
        handler.handle(STREAM, ADD);
        client.trim(STREAM, 1);

        assertThat(handler.handle(STREAM, ADD, id, Metadata.NONE))
                .isEqualTo(new Outcome<>(state(2, 2), List.of(), 1, true));
    }

    @Test
    void consistencyBoundary_usesCurrentStreamGenerations() {
        String order = STREAM + ":order";
        append(2);
        orders.append(order, ExpectedVersion.empty(), List.of(PLACED, PLACED));
        delete();
        Supplier<OrderFixture.State> add =
                () ->
                        orders.within("größe")
                                .decide(OrderFixture.RULES, List.of(order, STREAM), ADD, STREAM)
                                .state();

        assertThat(add.get()).isEqualTo(state(21, 3));
        assertThat(add.get()).isEqualTo(state(22, 4));
        client.trim(order, 1);
        assertThatThrownBy(add::get).isInstanceOf(ExpiredEventsException.class);
    }

    @Test
    void oldSnapshots_areTrimmed_onceStoreHasExpiredEvents() throws Exception {
        var handler = withSnapshots(1);
        for (int i = 0; i < 12; i++) {
            handler.handle(STREAM, ADD);
        }
        awaitVersions(SNAPSHOTS, LongStream.range(0, 12).boxed().toArray(Long[]::new));
        assertThat(client.command("ESLIFE", STREAM).join().asDictionary().get("can_expire"))
                .isEqualTo(new RespValue.Bool(false));

        client.trimBefore(STREAM, 1);
        for (int i = 12; i < 18; i++) {
            handler.handle(STREAM, ADD);
        }

        awaitVersions(SNAPSHOTS, 16L, 17L);
        assertThat(withSnapshots(100).state(STREAM)).isEqualTo(state(18, 18));
    }

    @Test
    void processor_retriesTrimmedEvents_andTrimsOldCheckpoints() throws InterruptedException {
        String positions = "$processor-mails-1";
        append(3);
        client.trim(STREAM, 1);
        Thread.sleep(1); // a trim in the millisecond of the start counts as later
        Processor<OrderFixture.Event> mails = orders.processor("mails", 1).retry(0, Duration.ZERO);
        Queue<Long> sent = new ConcurrentLinkedQueue<>();
        EventHandler<OrderFixture.Event> send =
                stored -> {
                    if (stored.version() == 3) {
                        throw new IllegalStateException("no such user");
                    }
                    sent.add(stored.version());
                };
        Appended last = append(2);
        Subscription running = mails.forEach(send);
        ProcessorTest.awaitHandledOrParked(running, List.of(last));
        running.close();
        running.join();
        Recorded<RawEvent> state = raw.read(positions).backwards().iterator().next();
        raw.append(
                positions,
                ExpectedVersion.any(),
                Collections.nCopies(32 - (int) state.version(), state.event()));

        client.trim(STREAM, 1);
        mails.parked().retry(STREAM);

        awaitVersions(positions, 32L, 33L);
        try (var _ = mails.forEach(stored -> sent.add(stored.version()))) {
            RealCluster.await("nothing is parked", () -> mails.parked().list().isEmpty());
        }
        assertThat(sent).containsExactly(2L, 3L, 4L);
    }

    @Test
    void follow_skipsTrimmedEvents_andDeliversTrimTombstone() throws InterruptedException {
        append(3);
        long latest = newestMillis();
        delete();
        BlockingQueue<Recorded<RawEvent>> events = new LinkedBlockingQueue<>();
        BlockingQueue<Recorded<RawEvent>> given = new LinkedBlockingQueue<>();

        try (var _ = raw.follow().stream(STREAM, 1).allowExpired().start(events::add);
                var _ = raw.follow().streamsWithPrefix("$erased").start(given::add)) {
            append(1);

            assertThat(events.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                    .returns(3L, Recorded::version);
            RawEvent order =
                    Objects.requireNonNull(given.poll(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
                            .event();
            assertThat(order.name()).isEqualTo("StreamTrimmed");
            assertThat(new String(order.payload(), UTF_8))
                    .startsWith("{\"stream\":\"{größe}\"")
                    .endsWith(
                            "\"first_version\":0,\"last_version\":2,\"first_sequence\":0,\"last_sequence\":2,\"all\":true,\"latest_time\":%d,\"names\":{\"OrderPlaced\":2},\"user\":\"default\",\"deliver\":true}"
                                    .formatted(latest));
        }
    }

    @Test
    void deleteEmptiedStream_tombstoneRecordsLatestEventTimeAndPreviousTrim()
            throws InterruptedException {
        append(3);
        long latest = newestMillis();
        client.trim(STREAM, 0);
        delete();
        BlockingQueue<Recorded<RawEvent>> tombstones = new LinkedBlockingQueue<>();

        try (var _ = raw.follow().streamsWithPrefix("$erased").start(tombstones::add)) {
            RealCluster.await("both tombstones arrive", () -> tombstones.size() == 2);
        }

        assertThat(new String(List.copyOf(tombstones).get(1).event().payload(), UTF_8))
                .endsWith(
                        "\"all\":true,\"latest_time\":%d,\"previous\":0,\"user\":\"default\",\"deliver\":true}"
                                .formatted(latest));
    }

    @Test
    void userWhoMayNotReadSnapshots_canStillHandleCommands() {
        assumeTrue(server != null, "not applicable to the in-memory store, which has no users");
        client.command("ACL", "SETUSER", "bob", "on", ">pw", "~" + STREAM, "+@all").join();
        String node = "127.0.0.1:" + Objects.requireNonNull(server).address().getPort();
        try (SierraClient bob = SierraClient.builder().nodes(node).login("bob", "pw").connect()) {
            for (int i = 0; i < 2; i++) {
                var _ =
                        bob.store(OrderFixture.TYPES)
                                .handler(OrderFixture.RULES)
                                .snapshots(1, OrderFixture.State.class, 1)
                                .handle(STREAM, ADD);
            }
        }
        assertThat(versions(STREAM)).containsExactly(0L, 1L);
    }

    @Test
    void userWithoutTrimPermission_canStillHandleCommands() throws InterruptedException {
        assumeTrue(server != null, "not applicable to the in-memory store, which has no users");
        append(2);
        delete();
        client.command(
                        "ACL",
                        "SETUSER",
                        "ann",
                        "on",
                        ">pw",
                        "~*",
                        "+@connection",
                        "+eappend",
                        "+@read")
                .join();
        String node = "127.0.0.1:" + Objects.requireNonNull(server).address().getPort();
        try (SierraClient ann = SierraClient.builder().nodes(node).login("ann", "pw").connect()) {
            var handler =
                    ann.store(OrderFixture.TYPES)
                            .handler(OrderFixture.RULES)
                            .snapshots(1, OrderFixture.State.class, 1);
            for (int i = 1; i <= 10; i++) {
                assertThat(handler.handle(STREAM, ADD))
                        .isEqualTo(
                                new Outcome<>(
                                        state(i, i),
                                        List.of(
                                                new OrderFixture.Placed(
                                                        "more", BigDecimal.ONE, "EUR")),
                                        i + 1,
                                        false));
            }
            awaitVersions(SNAPSHOTS, LongStream.range(0, 10).boxed().toArray(Long[]::new));
        }
        assertThat(versions(STREAM)).hasSize(10);
    }
}
