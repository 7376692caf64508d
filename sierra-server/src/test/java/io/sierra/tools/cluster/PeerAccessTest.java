package io.sierra.tools.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.resp.ExpectedNode;
import io.sierra.cluster.status.ClusterStatus;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.config.HostAndPort;
import io.sierra.server.testing.RealCluster;
import io.sierra.testing.SystemTest;
import io.sierra.testing.TestPorts;
import io.sierra.tools.remote.Credentials;
import io.sierra.tools.remote.RemoteServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which of the addresses that a seed node names {@code cluster status} trusts. */
@SystemTest
final class PeerAccessTest {
    private static final int NODES = 4;
    private static final int WITH_OTHER_PASSWORD = 2;
    private static final int BEHIND_OTHER_SERVER = 3;
    private static final String CHALLENGE =
            "\\*2\r\n\\$9\r\nEIDENTIFY\r\n\\$32\r\n\\p{XDigit}{32}\r\n";

    @TempDir Path directory;

    /** Accepts one connection, starts a reply, and returns everything that it has received. */
    private static String record(ServerSocket listener) {
        try (Socket socket = listener.accept()) {
            socket.getOutputStream().write('+');
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void password_goesOnlyToNodesThatProveTheirIdentity() throws Exception {
        try (ServerSocket other = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
                RealCluster cluster = new RealCluster(directory, NODES, 3)) {
            int firstPort = TestPorts.forNodes(NODES);
            cluster.clientPort = node -> firstPort + node;
            cluster.advertised =
                    node ->
                            "127.0.0.1:"
                                    + (node == BEHIND_OTHER_SERVER
                                            ? other.getLocalPort()
                                            : firstPort + node);
            cluster.access =
                    node ->
                            new AccessControlOptions(
                                    node == WITH_OTHER_PASSWORD ? "different" : "secret",
                                    null,
                                    null,
                                    true);
            cluster.startAll();
            CompletableFuture<String> received =
                    CompletableFuture.supplyAsync(() -> record(other), Thread::startVirtualThread);
            ClusterStatusClient client =
                    new ClusterStatusClient(
                            new RemoteServer(
                                    HostAndPort.parse(cluster.address(0)),
                                    new Credentials(null, "secret"),
                                    /* tls= */ null));

            List<ClusterStatus> statuses = client.queryAllNodes(client.query().orElseThrow());

            assertThat(statuses).extracting(ClusterStatus::nodeIndex).containsExactly(0, 1);
            assertThat(received.join()).matches(CHALLENGE);
            assertThat(client.unverifiedNote()).isEmpty();
            RealCluster.awaitValue(
                    "whether the rejected login is the obstacle to a restart",
                    () -> {
                        List<ClusterStatus> now =
                                client.queryAllNodes(client.query().orElseThrow());
                        return client.checkOnlineReplicas(now, now)
                                .reason()
                                .startsWith("node 2 rejected the request: WRONGPASS");
                    },
                    /* expected= */ true);
        }
    }

    @Test
    void withoutPassword_addressThatLeadsToAnotherNode_isNotBelieved() throws Exception {
        try (RealCluster cluster = new RealCluster(directory, 3, 3)) {
            int firstPort = TestPorts.forNodes(3);
            cluster.clientPort = node -> firstPort + node;
            cluster.advertised = node -> "127.0.0.1:" + (firstPort + Math.min(node, 1));
            cluster.startAll();
            ClusterStatusClient client =
                    new ClusterStatusClient(
                            new RemoteServer(
                                    HostAndPort.parse(cluster.address(0)),
                                    Credentials.NONE,
                                    /* tls= */ null));

            List<ClusterStatus> statuses = client.queryAllNodes(client.query().orElseThrow());

            assertThat(statuses).extracting(ClusterStatus::nodeIndex).containsExactly(0, 1);
        }
    }

    @Test
    void passwordCheck_verifiesADiscoveredNode() throws Exception {
        try (ServerSocket other = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            CompletableFuture<String> received =
                    CompletableFuture.supplyAsync(() -> record(other), Thread::startVirtualThread);
            RemoteServer discovered =
                    new RemoteServer(
                            HostAndPort.parse("127.0.0.1:" + other.getLocalPort()),
                            Credentials.NONE,
                            /* tls= */ null,
                            new ExpectedNode("ours", /* index= */ 1, /* upSinceMillis= */ 1));

            assertThat(PasswordMismatchCheck.warning(Map.of(1, discovered), Duration.ofSeconds(30)))
                    .isEmpty();

            assertThat(received.join()).matches(CHALLENGE);
        }
    }
}
