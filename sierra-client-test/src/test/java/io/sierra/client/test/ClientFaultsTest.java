package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.Appended;
import io.sierra.client.OutcomeUnknownException;
import io.sierra.client.Recorded;
import io.sierra.client.RefusedException;
import io.sierra.client.SierraClient;
import io.sierra.client.SierraException;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.client.UnavailableException;
import io.sierra.protocol.id.PartitionKey;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.testing.RealServer;
import io.sierra.server.testing.ThreadGate;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestPorts;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the client against nodes that are down, frozen, or fail in the middle of a call. */
@SystemTest
class ClientFaultsTest {
    private static final OrderFixture.Event PLACED =
            new OrderFixture.Placed("c", BigDecimal.TEN, "EUR");
    private static final Duration SHORT_TIMEOUT = Duration.ofMillis(300);

    private static RealServer server;

    private final String stream = "order-" + UUID.randomUUID();
    private FaultyProxy first;
    private FaultyProxy second;

    @BeforeAll
    static void startServer() throws IOException {
        server = new RealServer();
    }

    @AfterAll
    static void stopServer() throws IOException {
        server.close();
    }

    /** Opens two proxies to one server, which act as two nodes without replication lag. */
    @BeforeEach
    void openProxies() throws IOException {
        first = new FaultyProxy(server.address());
        second = new FaultyProxy(server.address());
    }

    @AfterEach
    void closeProxies() throws IOException {
        first.close();
        second.close();
    }

    @Test
    void connect_unreachableOrInvalidAddress_reportsAddressAndReason() throws IOException {
        int port = TestPorts.forNodes(1);
        assertThatThrownBy(() ->
                        SierraClient.builder()
                                .nodes("127.0.0.1:" + port, "not-there.invalid")
                                .timeout(SHORT_TIMEOUT)
                                .connect())
                .isInstanceOf(UnavailableException.class)
                .hasMessageContaining("127.0.0.1:" + port + ": Connection refused")
                .hasMessageContaining("not-there.invalid:9090: unknown host")
                .hasNoCause();
        for (String bad : List.of("", "db1:", "db1:x", "db1:0", ":9090", "db1:99999")) {
            assertThatThrownBy(() -> SierraClient.builder().nodes(bad))
                    .hasMessage(
                            "'"
                                    + bad
                                    + "' is not a valid address: expected host:port, such as"
                                    + " db1:9090");
        }
        assertThatThrownBy(() -> SierraClient.builder().tls(Path.of("not-there.crt")))
                .hasMessageContaining("cannot read certificates");
    }

    @Test
    void connect_timeoutExpiresAtTheFirstAddress_stillTriesTheOthers() throws IOException {
        first.close();
        second.close();
        assertThatThrownBy(() -> connect(Duration.ofNanos(1), first, second))
                .isInstanceOf(UnavailableException.class)
                .hasMessageContainingAll(first.address() + ": ", second.address() + ": ");
    }

    @Test
    void connect_missingOrWrongPassword_failsImmediately() throws IOException {
        try (RealServer guarded =
                new RealServer(
                        s -> s.access = new AccessControlOptions("secret", null, null, true))) {
            SierraClient.Builder builder =
                    SierraClient.builder().nodes("127.0.0.1:" + guarded.address().getPort());
            assertThatThrownBy(builder::connect)
                    .isInstanceOf(RefusedException.class)
                    .hasMessageStartingWith("NOAUTH the server requires a password: call login(");
            assertThatThrownBy(() -> builder.login("default", "größe").connect())
                    .isInstanceOfSatisfying(
                            RefusedException.class,
                            refusal -> assertThat(refusal.code()).isEqualTo("WRONGPASS"));
            try (SierraClient client = builder.login("default", "secret").connect()) {
                assertThat(client.command("PING").join()).hasToString("PONG");
            }
        }
    }

    @Test
    void append_connectionsKeepBreaking_storesOnceAndInOrder() {
        int count = 1_000;
        try (SierraClient client = connect(Duration.ofSeconds(30), first, second)) {
            TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
            Thread cutter = Thread.ofVirtual().start(() -> cutPeriodically(first, second));
            for (int i = 0; i < count; i++) {
                ExpectedVersion expected =
                        i == 0 ? ExpectedVersion.empty() : ExpectedVersion.at(i - 1);
                assertThat(orders.append(stream, expected, PLACED).lastVersion()).isEqualTo(i);
            }
            cutter.interrupt();
            assertThat(orders.read(stream)).hasSize(count);
        }
    }

    private static void cutPeriodically(FaultyProxy... proxies) {
        try {
            for (int i = 0; true; i++) {
                Thread.sleep(50);
                proxies[i % proxies.length].cut();
            }
        } catch (InterruptedException _) {
            // The test interrupts this loop to end it.
        }
    }

    /**
     * On a busy machine, the last append waits so long that the client may reconnect and retry, and
     * retries have no guaranteed order. Long segments avoid the other cause of retries: rejections
     * while the indexes of many short segments are pending.
     */
    @Test
    void appendAsync_fasterThanServer_blocksAndKeepsOrder() throws IOException {
        int count = 20_000;
        OrderFixture.Event large =
                new OrderFixture.Placed("c".repeat(1_500), BigDecimal.TEN, "EUR");
        try (RealServer node = RealServer.withLongSegments();
                FaultyProxy proxy = new FaultyProxy(node.address());
                SierraClient client = connect(Duration.ofMinutes(10), proxy)) {
            int connections = proxy.connections() + 1; // plus the connection for appends
            TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
            List<CompletableFuture<Appended>> appended = new ArrayList<>();
            for (int i = 0; i < count; i++) {
                appended.add(orders.appendAsync(stream, ExpectedVersion.any(), List.of(large)));
            }
            long[] versions = appended.stream().mapToLong(a -> a.join().lastVersion()).toArray();
            if (proxy.connections() > connections) {
                Arrays.sort(versions);
            }
            assertThat(versions).isEqualTo(LongStream.range(0, count).toArray());
        }
    }

    @Test
    void append_waitingForLeader_doesNotBlockOtherPartitions() throws IOException {
        ThreadGate leader = new ThreadGate();
        InMemoryEventStore store =
                new InMemoryEventStore() {
                    @Override
                    List<InMemoryEvent> append(
                            PartitionKey key, List<Check> checks, List<NewEvent> events)
                            throws CommandException {
                        if (events.getFirst().stream().equals("waits")) {
                            leader.pass();
                        }
                        return super.append(key, checks, events);
                    }
                };
        try (InMemoryServer lone = new InMemoryServer(store);
                SierraClient client = SierraClient.builder().nodes(lone.address()).connect()) {
            TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
            leader.close();
            CompletableFuture<Appended> waits =
                    orders.appendAsync("waits", ExpectedVersion.any(), List.of(PLACED));
            List<CompletableFuture<Appended>> others = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                others.add(orders.appendAsync("o" + i, ExpectedVersion.empty(), List.of(PLACED)));
            }
            others.forEach(CompletableFuture::join);
            assertThat(waits).isNotDone();
            leader.open();
            assertThat(waits.join().lastVersion()).isZero();
            assertThat(orders.read("o7")).hasSize(1);
        }
    }

    @Test
    void append_frozenNode_failsOver() {
        try (SierraClient client = connect(Duration.ofSeconds(30), first, second)) {
            TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
            for (FaultyProxy frozen : List.of(first, second)) {
                frozen.gate.close();
                List<CompletableFuture<Appended>> appended = new ArrayList<>();
                for (int i = 0; i < 10; i++) {
                    appended.add(
                            orders.appendAsync(stream + i, ExpectedVersion.any(), List.of(PLACED)));
                }
                appended.forEach(CompletableFuture::join);
                frozen.gate.open();
            }
        }
    }

    @Test
    void cancelledCalls_doNotHideASilentConnection() {
        try (SierraClient client = connect(Duration.ofSeconds(60), first)) {
            var _ = client.command("PING").join();
            first.silence();

            ProcessorTest.await(() ->
                    client.command("PING")
                            .orTimeout(SHORT_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                            .handle((_, failure) -> failure == null)
                            .join());
        }
    }

    @Test
    void burstOfCalls_sharesConnections_andCancellingOneDisturbsNoOther() {
        try (SierraClient client = connect(Duration.ofSeconds(60), first)) {
            first.gate.close();
            var calls = LongStream.range(0, 200).mapToObj(i -> client.command("ECHO", i)).toList();
            calls.getFirst().cancel(true);
            first.gate.open();

            for (int i = 1; i < calls.size(); i++) {
                assertThat(calls.get(i).join()).hasToString(Integer.toString(i));
            }
            assertThat(first.connections()).isLessThan(10);
        }
    }

    @Test
    void append_noReply_distinguishesUnknownOutcomeFromUnavailable() throws IOException {
        try (SierraClient client = connect(SHORT_TIMEOUT, first)) {
            TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
            // The first append also opens a connection, which can outlast the short timeout.
            ProcessorTest.await(() ->
                    orders.appendAsync(stream, ExpectedVersion.any(), List.of(PLACED))
                            .handle((_, failure) -> failure == null)
                            .join());
            first.gate.close();
            assertThatThrownBy(() -> orders.append(stream, ExpectedVersion.any(), PLACED))
                    .isInstanceOf(OutcomeUnknownException.class)
                    .hasMessageContaining(first.address());
            assertThatThrownBy(() -> orders.read(stream).iterator().next())
                    .isInstanceOf(UnavailableException.class);
            first.close();
            long end = System.nanoTime() + Duration.ofSeconds(10).toNanos();
            SierraException refused;
            do { // the broken connection may be in use for a moment
                refused = failureOf(orders);
            } while (refused instanceof OutcomeUnknownException && System.nanoTime() - end < 0);
            assertThat(refused)
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining("Connection refused");
        }
    }

    private SierraException failureOf(TypedEvents<OrderFixture.Event> orders) {
        try {
            orders.append(stream, ExpectedVersion.any(), PLACED);
            throw new AssertionError("the append should have failed");
        } catch (SierraException e) {
            return e;
        }
    }

    @Test
    void interruptAndClose_unblockWaitingCallers() throws InterruptedException {
        SierraClient client = connect(Duration.ofSeconds(60), first);
        TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
        Subscription subscription = orders.follow().start(_ -> {});
        first.gate.close();
        List<SierraException> failures = new ArrayList<>();
        Thread interrupted = Thread.ofPlatform().start(() -> failures.add(failureOf(orders)));
        interrupted.interrupt();
        interrupted.join();
        Thread closed = Thread.ofPlatform().start(() -> failures.add(failureOf(orders)));
        Thread joins = Thread.ofPlatform().start(subscription::join);
        Thread.sleep(SHORT_TIMEOUT);
        client.close();
        closed.join();
        joins.join();
        assertThat(failures)
                .extracting(Throwable::getMessage)
                .first()
                .asString()
                .contains("interrupted");
        assertThat(failures.getLast()).hasMessageContaining("the client is closed");
        assertThatThrownBy(() -> orders.append(stream, ExpectedVersion.any(), PLACED))
                .hasMessageContaining("the client is closed");
    }

    @Test
    void follow_brokenOrFrozenConnections_missesNoEvent() {
        int count = 500;
        List<Long> versions = new ArrayList<>(); // used by the handler's thread until it has ended
        try (SierraClient client = connect(Duration.ofSeconds(30), first, second);
                SierraClient writer = direct()) {
            Subscription subscription =
                    client.store(OrderFixture.TYPES)
                            .follow()
                            .streamsWithPrefix(stream)
                            .start((Recorded<OrderFixture.Event> event) ->
                                    versions.add(event.version()));
            TypedEvents<OrderFixture.Event> orders = writer.store(OrderFixture.TYPES);
            Appended last = orders.append(stream, ExpectedVersion.empty(), PLACED);
            for (int i = 1; i < count; i++) {
                if (i % 50 == 0) {
                    first.cut();
                    second.cut();
                }
                if (i == count / 2) {
                    first.gate.close();
                }
                last = orders.append(stream, ExpectedVersion.any(), PLACED);
            }
            assertThat(subscription.awaitPast(last, Duration.ofSeconds(30))).isTrue();
            subscription.close();
            subscription.join();
        }
        assertThat(versions).containsExactlyElementsOf(LongStream.range(0, count).boxed().toList());
    }

    private static SierraClient connect(Duration timeout, FaultyProxy... proxies) {
        return SierraClient.builder()
                .nodes(Arrays.stream(proxies).map(FaultyProxy::address).toArray(String[]::new))
                .timeout(timeout)
                .connect();
    }

    private static SierraClient direct() {
        return SierraClient.builder().nodes("127.0.0.1:" + server.address().getPort()).connect();
    }
}
