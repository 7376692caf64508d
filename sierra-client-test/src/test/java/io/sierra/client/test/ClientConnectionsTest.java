package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.sierra.client.Appended;
import io.sierra.client.EventTypes;
import io.sierra.client.ProcessorMetrics;
import io.sierra.client.RawEvent;
import io.sierra.client.Recorded;
import io.sierra.client.RefusedException;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.Subscription.Status;
import io.sierra.client.TypedEvents;
import io.sierra.client.UnavailableException;
import io.sierra.client.UnreadableEventException;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.testing.RealServer;
import io.sierra.testing.ChildJvm;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests reconnection, and what the client logs and reports while the store is unreachable. */
@IntegrationTest
class ClientConnectionsTest {
    private static final OrderFixture.Event PLACED =
            new OrderFixture.Placed("c", BigDecimal.TEN, "EUR");
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private static final Logger LOG = Logger.getLogger("io.sierra.client");

    private final List<String> log = new CopyOnWriteArrayList<>();
    private final Handler listener =
            new Handler() {
                @Override
                public void publish(LogRecord line) {
                    if (line.getLevel().intValue() >= Level.INFO.intValue()) {
                        log.add(line.getLevel() + " " + line.getMessage());
                    }
                }

                @Override
                public void flush() {}

                @Override
                public void close() {}
            };

    private RealServer server;
    private FaultyProxy proxy;

    @BeforeEach
    void open() throws IOException {
        server = new RealServer();
        proxy = new FaultyProxy(server.address());
        LOG.addHandler(listener);
    }

    @AfterEach
    void close() throws IOException {
        LOG.removeHandler(listener);
        proxy.close();
        server.close();
    }

    private SierraClient.Builder builder() {
        return SierraClient.builder().nodes(proxy.address());
    }

    @Test
    void processor_logsAStartFromTheFirstEvent_butNotARestart() {
        try (SierraClient client = builder().timeout(TIMEOUT).connect()) {
            var orders = client.store(OrderFixture.TYPES);
            for (int start = 0; start < 2; start++) {
                var paid = orders.append("a", ExpectedVersion.any(), new OrderFixture.Paid("p"));
                var running = orders.processor("mails", 1).forEach(_ -> {});
                assertThat(running.awaitPast(paid, Duration.ofSeconds(30))).isTrue();
                running.close();
                running.join();
            }
        }
        assertThat(log).filteredOn(line -> line.contains("starts from the first event")).hasSize(1);
    }

    @Test
    @SystemTest
    void silentConnections_areReplacedWellBeforeTimeout() {
        try (SierraClient client = builder().timeout(TIMEOUT).connect()) {
            TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
            for (int i = 0; i < 3; i++) {
                orders.append("s", ExpectedVersion.any(), PLACED);
                assertThat(orders.read("s")).hasSize(2 * i + 1);
                proxy.silence();
                long start = System.nanoTime();
                assertThat(orders.append("s", ExpectedVersion.any(), PLACED).lastVersion())
                        .isEqualTo(2 * i + 1);
                proxy.silence();
                assertThat(orders.read("s")).hasSize(2 * i + 2);
                assertThat(Duration.ofNanos(System.nanoTime() - start))
                        .isLessThan(TIMEOUT.dividedBy(3));
            }
        }
    }

    @Test
    @SystemTest
    void lazyClient_storeUnavailable_startsSubscriptionsAndProcessors(@TempDir Path folder) {
        proxy.setDown(true);
        List<String> seen = new CopyOnWriteArrayList<>();
        try (SierraClient client = builder().timeout(Duration.ofSeconds(3)).lazy().connect()) {
            TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
            Subscription followed = orders.follow().start(event -> seen.add("followed"));
            Subscription processed =
                    orders.processor("p", 1).forEach(folder, event -> seen.add("processed"));
            assertThatThrownBy(() -> orders.append("s", ExpectedVersion.any(), PLACED))
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining(proxy.address());
            assertThat(followed.state().status()).isEqualTo(Status.WAITING);
            assertThat(followed.state().reason()).contains(proxy.address());
            ProcessorTest.await(() -> processed.state().reason().contains(proxy.address()));

            proxy.setDown(false);
            ProcessorTest.await(() -> followed.state().status() == Status.RUNNING);
            ProcessorTest.await(() -> processed.state().status() == Status.RUNNING);
            Appended placed = orders.append("s", ExpectedVersion.empty(), PLACED);
            assertThat(followed.awaitPast(placed, TIMEOUT)).isTrue();
            assertThat(processed.awaitPast(placed, TIMEOUT)).isTrue();
            assertThat(seen).containsExactlyInAnyOrder("followed", "processed");
        }
    }

    @Test
    void outageAndReconnect_logOneLineEach() {
        try (SierraClient client = builder().connect()) {
            TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
            Subscription subscription = orders.follow().start(_ -> {});
            ProcessorTest.await(() -> subscription.state().status() == Status.RUNNING);
            proxy.cut();
            orders.append("s", ExpectedVersion.any(), PLACED);
            assertThat(log).as("a connection is not the store").isEmpty();

            proxy.setDown(true);
            proxy.cut();
            ProcessorTest.await(() -> !log.isEmpty());
            assertThat(subscription.state().status()).isEqualTo(Status.WAITING);
            proxy.setDown(false);
            orders.append("s", ExpectedVersion.any(), PLACED);
            ProcessorTest.await(() -> subscription.state().status() == Status.RUNNING);
            subscription.close();
            subscription.join();
            assertThat(subscription.state()).hasToString("State[status=ENDED, reason=closed]");
        }
        assertThat(log).hasSize(2);
        assertThat(log.getFirst()).startsWith("WARNING no node is reachable");
        assertThat(log.getLast()).startsWith("INFO reconnected to the store");
    }

    @Test
    void failedSubscription_reportsAndLogsReason() {
        try (SierraClient client = builder().connect()) {
            TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
            Subscription subscription = orders.follow().streamsWithPrefix("order-").start(_ -> {});
            client.command("EAPPEND", "order-2", "OrderPlaced", "no JSON").join();
            assertThatThrownBy(subscription::join).isInstanceOf(UnreadableEventException.class);
            assertThat(subscription.state().status()).isEqualTo(Status.ENDED);
            assertThat(subscription.state().reason()).contains("event 0 of stream order-2");
            assertThat(log)
                    .containsExactly(
                            "SEVERE the subscription to streams order-* has stopped because of an"
                                    + " error");
        }
    }

    @Test
    void loginRejectedByOneNode_failsOverToAnother() throws IOException {
        try (RealServer guarded =
                new RealServer(
                        s -> s.access = new AccessControlOptions("secret", null, null, true))) {
            String closed = "127.0.0.1:" + guarded.address().getPort();
            for (int i = 0; i < 10; i++) { // the client starts at a random node
                try (SierraClient client =
                        SierraClient.builder()
                                .nodes(closed, proxy.address())
                                .login("default", "another")
                                .lazy()
                                .connect()) {
                    TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
                    Subscription subscription = orders.follow().start(_ -> {});
                    Appended placed = orders.append("s" + i, ExpectedVersion.any(), PLACED);
                    assertThat(subscription.awaitPast(placed, TIMEOUT)).isTrue();
                }
            }
            assertThatThrownBy(() ->
                            SierraClient.builder()
                                    .nodes(closed)
                                    .login("default", "another")
                                    .lazy()
                                    .connect()
                                    .store(OrderFixture.TYPES)
                                    .append("s", ExpectedVersion.any(), PLACED))
                    .isInstanceOf(RefusedException.class);
        }
    }

    @Test
    @SystemTest
    void connect_triesAllIpAddressesOfHost(@TempDir Path folder) throws Exception {
        Path hosts = Files.writeString(folder.resolve("hosts"), "127.0.0.2 db\n127.0.0.1 db\n");
        Process program =
                new ProcessBuilder(
                                ChildJvm.JAVA,
                                ChildJvm.QUICK_START,
                                "-Djdk.net.hosts.file=" + hosts,
                                "-cp",
                                Java17Test.classPath(),
                                "src/test/resources/PingProgram.java",
                                "db:" + server.address().getPort())
                        .redirectErrorStream(true)
                        .start();
        String output = new String(program.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(output).isEqualTo("PONG\n");
    }

    @Test
    @SystemTest
    void processorLagMetrics_followRestartedProcessor_andAreNaNDuringOutage(@TempDir Path folder) {
        MeterRegistry registry = new SimpleMeterRegistry();
        CountDownLatch never = new CountDownLatch(1);
        try (SierraClient client = builder().connect()) {
            TypedEvents<RawEvent> events = client.store(EventTypes.raw());
            var processor = events.processor("again", 1);
            Subscription first = processor.forEach(folder, _ -> {});
            new ProcessorMetrics(first).bindTo(registry);
            first.close();
            first.join();
            Subscription second =
                    processor.forEach(folder, (Recorded<RawEvent> _) -> never.await());
            new ProcessorMetrics(second).bindTo(registry);
            events.append(
                    "s",
                    ExpectedVersion.any(),
                    List.of(new RawEvent("A", new byte[0]), new RawEvent("A", new byte[0])));
            ProcessorTest.await(() -> lag(registry, "sierra.processor.lag.events") == 2);
            ProcessorTest.await(() -> lag(registry, "sierra.processor.lag") > 0);

            proxy.setDown(true);
            proxy.cut();
            ProcessorTest.await(() -> Double.isNaN(lag(registry, "sierra.processor.lag.events")));
            assertThat(lag(registry, "sierra.processor.lag")).isNaN();
        }
    }

    private static double lag(MeterRegistry registry, String name) {
        return registry.get(name).gauge().value();
    }
}
