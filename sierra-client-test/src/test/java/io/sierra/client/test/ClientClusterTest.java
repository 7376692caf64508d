package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.Appended;
import io.sierra.client.EventTypes;
import io.sierra.client.ExpiredEventsException;
import io.sierra.client.RawEvent;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.client.UnavailableException;
import io.sierra.client.internal.request.AppendRequest;
import io.sierra.client.resp.RespValue;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestPorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests leader routing against a three-node cluster. */
@SystemTest
class ClientClusterTest {
    private static final int NODES = 3;
    private static final int STREAMS = 20;
    private static final int PIPELINE_DEPTH = 200;
    private static final Pattern APPENDS = Pattern.compile("cmdstat_em?append");
    private static final long TIMEOUT_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final OrderFixture.Event PLACED =
            new OrderFixture.Placed("c", BigDecimal.TEN, "EUR");

    @TempDir Path directory;

    /** Pipelines appends to all streams, and asserts that each stream keeps their order. */
    private static void append(TypedEvents<OrderFixture.Event> orders, int from, int to) {
        List<CompletableFuture<Appended>> answers = new ArrayList<>();
        for (int version = from; version < to; version++) {
            for (int stream = 0; stream < STREAMS; stream++) {
                ExpectedVersion expected =
                        version == 0 ? ExpectedVersion.empty() : ExpectedVersion.at(version - 1L);
                answers.add(orders.appendAsync("客户-" + stream, expected, List.of(PLACED)));
            }
        }
        for (int i = 0; i < answers.size(); i++) {
            assertThat(answers.get(i).join().lastVersion()).isEqualTo(from + i / STREAMS);
        }
    }

    private static void appendOneByOne(TypedEvents<OrderFixture.Event> orders, int from, int to) {
        for (int version = from; version < to; version++) {
            append(orders, version, version + 1);
        }
    }

    private static boolean isConnectedTo(RealCluster cluster, int node) {
        try (RespClient operator = cluster.connect(node)) {
            return operator.call("CLIENT", "LIST").contains("name=shop ");
        } catch (IOException e) {
            return false;
        }
    }

    @Test
    void appends_areRoutedToLeaders_andSurviveNodeRestart() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, NODES, NODES)) {
            cluster.startAll();
            try (SierraClient client =
                    SierraClient.builder()
                            .nodes(cluster.address(0), cluster.address(1), cluster.address(2))
                            .name("shop")
                            .connect()) {
                TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
                int version = 0;
                long deadline = System.nanoTime() + TIMEOUT_NANOS;
                for (int node = 0; node < NODES; node++) {
                    while (!isConnectedTo(cluster, node)) { // not yet known as a leader
                        assertThat(System.nanoTime()).isLessThan(deadline);
                        append(orders, version, version + 5);
                        version += 5;
                        Thread.sleep(20);
                    }
                }
                cluster.stop(1);
                appendOneByOne(orders, version, version + 5); // retries may be reordered
                cluster.start(1);
                appendOneByOne(orders, version + 5, version + 50);
            }
        }
    }

    /** Pipelines appends to several streams of one partition until {@code isDone} is set. */
    private static List<CompletableFuture<Appended>> appendContinuously(
            TypedEvents<OrderFixture.Event> orders, Semaphore completed, AtomicBoolean isDone) {
        List<CompletableFuture<Appended>> answers = new ArrayList<>();
        for (int i = 0; !isDone.get(); i++) {
            if (i >= PIPELINE_DEPTH) {
                answers.get(i - PIPELINE_DEPTH).join();
                completed.release();
            }
            String stream = "order-" + i % STREAMS + ":{shop}";
            answers.add(orders.appendAsync(stream, ExpectedVersion.any(), List.of(PLACED)));
        }
        return answers;
    }

    private static int leaderOf(RealCluster cluster, int reporter, int partition) {
        return Objects.requireNonNull(cluster.node(reporter).cluster())
                .status()
                .partitions()
                .get(partition)
                .leader();
    }

    private static void awaitProgress(Semaphore completed, CompletableFuture<?> writer)
            throws InterruptedException {
        completed.drainPermits();
        RealCluster.await(
                "appends complete",
                () -> completed.availablePermits() > 3 * PIPELINE_DEPTH || writer.isDone());
    }

    @Test
    void pipelinedAppends_keepTheirOrder_whenTheLeaderChanges() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, NODES, NODES)) {
            int firstPort = TestPorts.forNodes(NODES);
            cluster.clientPort = node -> firstPort + node;
            cluster.advertised = node -> "127.0.0.1:" + (firstPort + node);
            cluster.access = _ -> new AccessControlOptions("secret", null, null, true);
            cluster.startAll();
            int partition =
                    AppendRequest.keyOf("order-0:{shop}").hash()
                            % cluster.store.partitioning().partitionCount();
            int leader = leaderOf(cluster, 0, partition);
            int follower = (leader + 1) % NODES;
            try (SierraClient client =
                            SierraClient.builder()
                                    .nodes(cluster.address(follower))
                                    .login("default", "secret")
                                    .timeout(Duration.ofMinutes(1))
                                    .connect();
                    RespClient operator = cluster.connect(leader)) {
                operator.call("AUTH", "secret");
                Semaphore completed = new Semaphore(0);
                AtomicBoolean isDone = new AtomicBoolean();
                CompletableFuture<List<CompletableFuture<Appended>>> writer =
                        CompletableFuture.supplyAsync(
                                () ->
                                        appendContinuously(
                                                client.store(OrderFixture.TYPES),
                                                completed,
                                                isDone),
                                task -> new Thread(task).start());
                try {
                    RealCluster.awaitValue(
                            "whether continuous appends have moved to the discovered leader",
                            () -> APPENDS.matcher(operator.call("INFO", "commandstats")).find(),
                            /* expected= */ true);

                    Objects.requireNonNull(cluster.node(leader).cluster()).transferLeadership();
                    RealCluster.await(
                            "another node leads",
                            () ->
                                    !List.of(-1, leader)
                                            .contains(leaderOf(cluster, follower, partition)));
                    awaitProgress(completed, writer);

                    cluster.stop(leaderOf(cluster, follower, partition));
                    awaitProgress(completed, writer);
                } finally {
                    isDone.set(true);
                }

                assertThat(writer.join().stream().map(answer -> answer.join().lastSequence()))
                        .isSorted()
                        .doesNotHaveDuplicates();
            }
        }
    }

    private static InetSocketAddress socketOf(RealCluster cluster, int node) {
        return new InetSocketAddress(
                InetAddress.getLoopbackAddress(),
                Integer.parseInt(cluster.address(node).split(":", -1)[1]));
    }

    /** Appends to each stream, and reads the event back at once, with typed and raw calls. */
    private static void appendAndRead(SierraClient client) {
        TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
        for (int i = 0; i < STREAMS; i++) {
            String stream = "order-" + i;
            Appended appended = orders.append(stream, ExpectedVersion.any(), PLACED);
            assertThat(client.command("EGET", appended.ids().getFirst()).join())
                    .isInstanceOf(RespValue.Dictionary.class);
            assertThat(orders.read(stream).from(appended.lastVersion()).stream()).hasSize(1);
        }
    }

    private static boolean hasServed(RealCluster cluster, int node, String command) {
        try (RespClient operator = cluster.connect(node)) {
            return operator.call("INFO", "commandstats").contains("cmdstat_" + command);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void behindALoadBalancer_readsFollowWritesAndDeliveries() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, NODES, NODES)) {
            cluster.startAll();
            try (RespClient operator = cluster.connect(0)) {
                operator.call(
                        "ACL",
                        "SETUSER",
                        "app",
                        "on",
                        ">secret",
                        "~order-*",
                        "+@read",
                        "+@write",
                        "+@connection",
                        "+esub",
                        "-info");
            }
            try (FaultyProxy balancer = new FaultyProxy(socketOf(cluster, 0));
                    SierraClient client =
                            SierraClient.builder()
                                    .nodes(balancer.address())
                                    .login("app", "secret")
                                    .withoutDiscovery()
                                    .timeout(Duration.ofMinutes(1))
                                    .connect()) {
                TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
                orders.append("order-a", ExpectedVersion.any(), PLACED);
                balancer.redirect(socketOf(cluster, 1));
                assertThat(orders.read("order-a")).hasSize(1);
                appendAndRead(client);
                List<CompletableFuture<? extends List<?>>> reads = new ArrayList<>();
                for (int i = 0; i < STREAMS; i++) {
                    orders.append("order-" + i, ExpectedVersion.any(), PLACED);
                }
                for (int i = 0; i < STREAMS; i++) {
                    reads.add(orders.read("order-" + i).listAsync());
                }
                assertThat(reads).allSatisfy(read -> assertThat(read.join()).hasSize(2));

                TypedEvents<RawEvent> raw = client.store(EventTypes.raw());
                assertThat(raw.read("order-b")).isEmpty();
                // Another application's event arrives through a subscription on node 2.
                try (RespClient other = cluster.connect(2)) {
                    other.call("EAPPEND", "order-b", "Placed");
                }
                balancer.redirect(socketOf(cluster, 2));
                CompletableFuture<Long> seen = new CompletableFuture<>();
                try (Subscription _ =
                        raw.follow().stream("order-b", 0)
                                .start(_ -> seen.complete(raw.read("order-b").stream().count()))) {
                    assertThat(seen.get(1, TimeUnit.MINUTES)).isOne();
                }
                assertThat(hasServed(cluster, 1, "epseq")).isFalse();
            }
        }
    }

    @Test
    void lastSurvivor_servesOnlyLocalReads() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, NODES, NODES)) {
            cluster.appendTimeout = Duration.ofSeconds(2);
            cluster.startAll();
            SierraClient.Builder builder = SierraClient.builder().nodes(cluster.address(1));
            try (SierraClient current = builder.timeout(Duration.ofSeconds(3)).connect();
                    SierraClient local =
                            builder.timeout(Duration.ofMinutes(1)).localReads().connect()) {
                TypedEvents<OrderFixture.Event> orders = local.store(OrderFixture.TYPES);
                Appended appended = orders.append("s", ExpectedVersion.any(), PLACED);
                assertThat(orders.read("s").notBefore(appended)).hasSize(1);
                RealCluster.await(
                        "the node has the event", () -> orders.read("s").stream().count() == 1);
                orders.append("t", ExpectedVersion.any(), List.of(PLACED, PLACED));
                local.trim("t", 1);
                RealCluster.await(
                        "the node has the trim",
                        () -> orders.read("t").allowTrimmed().stream().count() == 1);
                assertThatThrownBy(() -> orders.read("t").stream().toList())
                        .isInstanceOf(ExpiredEventsException.class);

                cluster.stop(0);
                cluster.stop(2);

                assertThat(orders.read("s")).hasSize(1);
                assertThat(orders.read("s").from(1)).isEmpty();
                assertThat(orders.read("t").from(1)).hasSize(1);
                assertThatThrownBy(
                                () -> current.store(OrderFixture.TYPES).read("s").stream().count())
                        .isInstanceOf(UnavailableException.class);
            }
        }
    }

    @Test
    void listedAddressOfAnotherCluster_isNeverUsed() throws Exception {
        try (RealCluster production = new RealCluster(directory.resolve("production"), 2, 2);
                RealCluster trial = new RealCluster(directory.resolve("trial"), 2, 2)) {
            production.startAll();
            trial.startAll();
            try (FaultyProxy first = new FaultyProxy(socketOf(production, 0));
                    FaultyProxy second = new FaultyProxy(socketOf(trial, 1))) {
                second.setDown(true);
                try (SierraClient client =
                        SierraClient.builder()
                                .nodes(first.address(), second.address())
                                .withoutDiscovery()
                                .timeout(Duration.ofMinutes(1))
                                .connect()) {
                    TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
                    orders.append("s", ExpectedVersion.empty(), PLACED);
                    second.setDown(false);
                    int attempts = second.connections();
                    RealCluster.await(
                            "the client has seen both clusters",
                            () -> {
                                first.cut();
                                assertThat(orders.read("s")).hasSize(1);
                                return second.connections() > attempts + 2;
                            });

                    first.setDown(true);
                    first.cut();
                    int before = second.connections();
                    CompletableFuture<Appended> waiting =
                            orders.appendAsync("s", ExpectedVersion.any(), List.of(PLACED));
                    RealCluster.await(
                            "the client retries", () -> second.connections() > before + 2);
                    assertThat(waiting).isNotDone();

                    first.redirect(socketOf(trial, 0));
                    first.setDown(false);
                    int replaced = first.connections();
                    RealCluster.await(
                            "the client retries", () -> first.connections() > replaced + 2);
                    assertThat(waiting).isNotDone();

                    first.redirect(socketOf(production, 0));
                    assertThat(waiting.join().lastVersion()).isOne();
                }
            }
        }
    }

    /**
     * As behind NAT, one advertised address is unreachable, and another leads to a wrong server.
     */
    @Test
    void oneAddress_leadsToTheReachableNodes_andKeepsReadYourWrites() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 4, NODES)) {
            cluster.start(0);
            try (FaultyProxy first = new FaultyProxy(socketOf(cluster, 0));
                    FaultyProxy second = new FaultyProxy(socketOf(cluster, 0));
                    FaultyProxy third = new FaultyProxy(socketOf(cluster, 0))) {
                List<FaultyProxy> proxies = List.of(first, second, third);
                cluster.advertised = node -> proxies.get(node - 1).address();
                cluster.startAll();
                int leader =
                        Objects.requireNonNull(cluster.node(0).cluster())
                                .status()
                                .partitions()
                                .stream()
                                .filter(partition -> !partition.wanted().contains(0))
                                .findFirst()
                                .orElseThrow()
                                .wanted()
                                .getFirst();
                int hidden = leader % NODES + 1;
                FaultyProxy reachable = proxies.get(leader - 1);
                FaultyProxy misleading = proxies.get(hidden % NODES);
                reachable.redirect(socketOf(cluster, leader));
                misleading.redirect(socketOf(cluster, hidden));
                proxies.get(hidden - 1).setDown(true);
                SierraClient.Builder builder =
                        SierraClient.builder().timeout(Duration.ofMinutes(1));
                try (SierraClient client =
                        SierraClient.builder()
                                .nodes(cluster.address(0))
                                .withoutDiscovery()
                                .connect()) {
                    appendAndRead(client);
                }
                assertThat(reachable.connections()).isZero();

                try (SierraClient client = builder.nodes(cluster.address(0)).connect()) {
                    RealCluster.await(
                            "a discovered node serves reads",
                            () -> {
                                appendAndRead(client);
                                return hasServed(cluster, leader, "escan")
                                        && misleading.connections() > 0;
                            });
                    appendAndRead(client);
                    TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
                    Appended last = orders.append("s", ExpectedVersion.any(), PLACED);
                    for (int i = 0; i < 6; i++) {
                        try (Subscription subscription =
                                orders.follow().stream("s", 0).start(_ -> {})) {
                            assertThat(subscription.awaitPast(last, Duration.ofMinutes(1)))
                                    .isTrue();
                        }
                    }
                    assertThat(hasServed(cluster, 0, "esub")).isTrue();
                    assertThat(hasServed(cluster, leader, "esub")).isFalse();
                    cluster.stop(0);
                    appendAndRead(client);
                    assertThat(hasServed(cluster, hidden, "escan")).isFalse();
                }
            }
        }
    }
}
