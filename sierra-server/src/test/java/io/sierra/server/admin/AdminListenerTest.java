package io.sierra.server.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.sierra.server.SierraServer;
import io.sierra.server.testing.ClusterStatusFixture;
import io.sierra.server.testing.FakeNode;
import io.sierra.server.testing.RealCluster;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import io.sierra.storage.write.BackPressureCounts;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the admin port with valid and invalid HTTP requests. */
@IntegrationTest
final class AdminListenerTest {
    private static final InetSocketAddress ANY_PORT =
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

    private final FakeNode node = new FakeNode();
    private SierraServer server;
    private AdminListener admin;

    @BeforeEach
    void start() throws IOException {
        server = SierraServer.start(node, new TestServer.Settings().toOptions());
        admin =
                AdminListener.start(
                        ANY_PORT,
                        Set.of("db1.example.com"),
                        node,
                        server::status,
                        List::of,
                        server::adoptConnection);
    }

    @AfterEach
    void stop() {
        admin.close();
        node.close();
        server.close();
    }

    /** Sends requests on one connection, half-closes it, and returns all responses. */
    private String send(String... requests) throws IOException {
        try (Socket socket = connect()) {
            socket.getOutputStream()
                    .write(String.join("", requests).getBytes(StandardCharsets.ISO_8859_1));
            socket.shutdownOutput();
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
        }
    }

    private static String request(String method, String path, String... headers) {
        return method + " " + path + " HTTP/1.1\r\nHost: x\r\n" + String.join("", headers) + "\r\n";
    }

    private String get(String path) throws IOException {
        return send(request("GET", path, "Connection: close\r\n"));
    }

    @Test
    @SystemTest
    void close_whileTheThreadIsBusy_freesThePortAndEndsConnections() throws IOException {
        for (int round = 0; round < 300; round++) {
            InetSocketAddress address = admin.localAddress();
            try (Socket idle = connect()) {
                assertThat(get("/health/live")).endsWith("live\n");
                admin.close();

                assertThat(idle.getInputStream().read()).isEqualTo(-1);
            }
            admin =
                    AdminListener.start(
                            address,
                            Set.of(),
                            node,
                            server::status,
                            List::of,
                            server::adoptConnection);
        }
    }

    @Test
    void healthyNode_isLiveAndReady() throws IOException {
        assertThat(get("/health/live"))
                .startsWith("HTTP/1.1 200 OK\r\n")
                .endsWith("\r\n\r\nlive\n");
        assertThat(get("/health/ready?x=1"))
                .startsWith("HTTP/1.1 200 OK\r\n")
                .endsWith("\r\n\r\nready\n");
    }

    @Test
    void stuckClusterThread_failsBothProbes() throws IOException {
        node.hang = "stuck";

        assertThat(get("/health/live")).startsWith("HTTP/1.1 503 ").endsWith("stuck\n");
        assertThat(get("/health/ready")).startsWith("HTTP/1.1 503 ").endsWith("stuck\n");
    }

    @Test
    void unreadyNode_returns503WithTheReason() throws IOException {
        ClusterStatusFixture cluster = new ClusterStatusFixture();
        node.join(cluster.status());
        assertThat(get("/health/ready")).startsWith("HTTP/1.1 200 ");

        node.stallFor("bucket 0 cannot store new events: disk full");
        assertThat(get("/health/ready"))
                .startsWith("HTTP/1.1 503 ")
                .endsWith("\r\n\r\nbucket 0 cannot store new events: disk full\n");
        node.stallFor("");

        cluster.down = Set.of(1, 2);
        node.join(cluster.status());
        assertThat(get("/health/ready"))
                .startsWith("HTTP/1.1 503 ")
                .contains(" partitions have a reachable leader\n");

        cluster.waitsFor = List.of(1, 2);
        node.join(cluster.status());
        assertThat(get("/health/ready"))
                .startsWith("HTTP/1.1 503 ")
                .endsWith("the cluster is waiting for nodes [1, 2]\n");
        assertThat(get("/health/live")).startsWith("HTTP/1.1 200 ");

        node.failDisk();
        assertThat(get("/health/ready"))
                .startsWith("HTTP/1.1 503 ")
                .endsWith("4 of 4 buckets have failed and reject writes; see the server log\n");
    }

    @Test
    void metrics_countClientActivity() throws IOException {
        ClusterStatusFixture cluster = new ClusterStatusFixture();
        cluster.lags = List.of(7L, 0L, 0L);
        node.storeStatus().backPressureCounts().increment(BackPressureCounts.Cause.TOMBSTONES);
        node.join(cluster.status());
        try (RespClient client = new RespClient(server.localAddress())) {
            client.call("PING");
            client.call("EAPPEND", "s", "E", "PAYLOAD", "a secret");
            client.call("EAPPEND", "s");

            String text = get("/metrics");
            assertThat(text)
                    .startsWith("HTTP/1.1 200 OK\r\n")
                    .contains("content-type: text/plain; version=0.0.4; charset=utf-8\r\n")
                    .contains("\nsierradb_connections 1.0\n")
                    .contains("\nsierradb_commands_total 3.0\n")
                    .contains("\nsierradb_command_duration_seconds_count{command=\"eappend\"} 1\n")
                    .contains(
                            "\n"
                                + "sierradb_command_duration_seconds_bucket{command=\"ping\",le=\"10.0\"}"
                                + " 1\n")
                    .contains("\nsierradb_command_rejections_total{command=\"eappend\"} 1.0\n")
                    .contains("\nsierradb_events_total 1.0\n")
                    .contains("\nsierradb_appends_backpressure_total{cause=\"tombstones\"} 1.0\n")
                    .contains("\nsierradb_appends_backpressure_total{cause=\"indexing\"} 0.0\n")
                    .contains("\nsierradb_partitions{state=\"failed\"} 0.0\n")
                    .contains("\nsierradb_cluster_node_up{node=\"2\"} 1.0\n")
                    .contains("\nsierradb_cluster_lag_entries 7.0\n")
                    .contains("\njvm_gc_collection_seconds_count{")
                    .doesNotContain("secret");
        }
    }

    @Test
    void eventCounts_areRequestedFromLeadersBeforeTheFirstScrape() throws Exception {
        Set<Integer> asked = ConcurrentHashMap.newKeySet();
        try (FakeNode follower = new FakeNode()) {
            follower.follow((receiver, partitionId) -> asked.add(partitionId));
            InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
            try (AdminListener _ =
                    AdminListener.start(
                            any,
                            Set.of(),
                            follower,
                            server::status,
                            List::of,
                            server::adoptConnection)) {
                RealCluster.await(
                        "all leaders are asked",
                        () -> asked.size() == follower.partitioning().partitionCount());
            }
        }
    }

    @Test
    void metrics_useOpenMetricsIfTheAcceptHeaderPrefersIt() throws IOException {
        String text =
                send(
                        request(
                                "GET",
                                "/metrics",
                                "Accept: application/openmetrics-text;version=1.0.0,text/plain\r\n",
                                "Connection: close\r\n"));

        assertThat(text)
                .contains("content-type: application/openmetrics-text; ")
                .endsWith("# EOF\n");
    }

    @Test
    void requests_onOneConnection_areAnsweredInOrder() throws IOException {
        String live = request("GET", "/health/live");

        String answers = send(live, request("GET", "/nothing"), live);

        assertThat(answers.split("HTTP/1.1 ", -1))
                .extracting(answer -> answer.split(" ", 2)[0])
                .containsExactly("", "200", "404", "200");
        assertThat(answers)
                .contains(
                        "not found: use /health/live, /health/ready or /metrics, or open / in a"
                                + " browser for the web console\n");
    }

    @Test
    void head_returnsTheGetResponseWithoutABody() throws IOException {
        String answers = send(request("HEAD", "/health/live"), request("GET", "/health/live"));

        assertThat(answers.split("HTTP/1.1 200 OK\r\n", -1))
                .satisfies(parts -> assertThat(parts[1] + "live\n").isEqualTo(parts[2]));
    }

    @ParameterizedTest
    @ValueSource(strings = {"POST", "PUT", "DELETE", "PATCH", "OPTIONS"})
    void methodsOtherThanGetAndHead_areRejected(String method) throws IOException {
        assertThat(send(request(method, "/metrics", "Content-Length: 1\r\n"), "x"))
                .startsWith("HTTP/1.1 405 ")
                .contains("allow: GET, HEAD\r\n")
                .endsWith("method not allowed: use GET or HEAD\n");
    }

    @Test
    void oversizedOrInvalidRequests_areRejected() throws IOException {
        String much = "x".repeat(100_000);

        assertThat(send("GET /" + much)).startsWith("HTTP/1.1 414 ");
        assertThat(send(request("GET", "/", "X: " + much + "\r\n"))).startsWith("HTTP/1.1 431 ");
        assertThat(send(request("POST", "/", "Content-Length: 100000\r\n"), much))
                .startsWith("HTTP/1.1 413 ");
        assertThat(send("*1\r\n$4\r\nPING\r\n\r\n")).startsWith("HTTP/1.1 400 ");
        assertThat(get("/health/live")).startsWith("HTTP/1.1 200 ");
    }

    /** Six browsers can reach the connection limit, but a liveness probe must get through. */
    @Test
    void connectionLimit_evictsTheLeastRecentlyUsedConnection() throws IOException {
        List<Socket> sockets = new ArrayList<>();
        try {
            for (int i = 0; i < 32; i++) {
                sockets.add(connect());
            }
            assertThat(firstByteOfAnswer(sockets.getFirst())).isEqualTo('H');

            sockets.add(connect());

            assertThat(firstByteOfAnswer(sockets.getLast())).isEqualTo('H');
            assertThat(sockets.get(1).getInputStream().read()).isEqualTo(-1);
            assertThat(firstByteOfAnswer(sockets.get(2))).isEqualTo('H');
            assertThat(sockets.getFirst().getInputStream().read()).isEqualTo('T');
        } finally {
            for (Socket socket : sockets) {
                socket.close();
            }
        }
    }

    private Socket connect() throws IOException {
        Socket socket = new Socket();
        socket.setSoTimeout(20_000);
        socket.connect(admin.localAddress());
        return socket;
    }

    private static int firstByteOfAnswer(Socket socket) throws IOException {
        socket.getOutputStream()
                .write(request("GET", "/health/live").getBytes(StandardCharsets.US_ASCII));
        return socket.getInputStream().read();
    }

    @Test
    void start_addressInUse_fails() {
        assertThatExceptionOfType(IOException.class)
                .isThrownBy(() ->
                        AdminListener.start(
                                admin.localAddress(),
                                Set.of(),
                                node,
                                server::status,
                                List::of,
                                server::adoptConnection));
    }

    @Test
    @SystemTest
    void blockedScrape_delaysNoHealthCheck_andKeepsTheOrderOfResponses() throws Exception {
        CompletableFuture<Boolean> started = new CompletableFuture<>();
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        admin.close();
        admin =
                AdminListener.start(
                        ANY_PORT,
                        Set.of(),
                        node,
                        () -> {
                            started.complete(true);
                            released.join();
                            return server.status();
                        },
                        List::of,
                        server::adoptConnection);
        try (Socket socket = new Socket()) {
            socket.connect(admin.localAddress());
            socket.setSoTimeout(60_000);
            String requests = "GET /metrics HTTP/1.1\r\n\r\nGET /health/live HTTP/1.1\r\n\r\n";
            socket.getOutputStream().write(requests.getBytes(UTF_8));
            socket.shutdownOutput();
            started.get(1, TimeUnit.MINUTES);

            assertThat(get("/health/ready")).endsWith("ready\n");

            released.complete(true);
            assertThat(new String(socket.getInputStream().readAllBytes(), UTF_8))
                    .contains("# TYPE")
                    .endsWith("\r\n\r\nlive\n");
        } finally {
            released.complete(true);
        }
    }
}
