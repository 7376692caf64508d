package io.sierra.tools.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.SierraServer;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.cli.CommandLineResult;
import io.sierra.server.connection.TlsEndpoint;
import io.sierra.server.testing.ClusterStatusFixture;
import io.sierra.server.testing.FakeNode;
import io.sierra.server.testing.TestServer;
import io.sierra.server.testing.TestTlsIdentity;
import io.sierra.server.tls.TlsContext;
import io.sierra.server.tls.TlsFiles;
import io.sierra.testing.IntegrationTest;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code cluster status} against three servers with both a plain and a TLS port. */
@IntegrationTest
final class StatusCommandTlsTest {
    private static final List<FakeNode> NODES = new ArrayList<>();
    private static final List<SierraServer> SERVERS = new ArrayList<>();
    private static final List<String> PLAIN = new ArrayList<>();
    private static final List<String> TLS = new ArrayList<>();

    @TempDir static Path home;
    private static TestTlsIdentity identity;

    private final ClusterStatusFixture cluster = new ClusterStatusFixture();

    StatusCommandTlsTest() {
        cluster.clientAddresses = PLAIN;
        cluster.tlsAddresses = TLS;
    }

    @BeforeAll
    static void start() throws Exception {
        identity = TestTlsIdentity.create(home, "server");
        TlsFiles files = new TlsFiles(identity.certificate(), identity.key(), null, null);
        for (int i = 0; i < 3; i++) {
            FakeNode node = new FakeNode();
            NODES.add(node);
            SierraServer server =
                    TestServer.startOn(
                            node,
                            new TestServer.Settings().toOptions(),
                            AccessControlOptions.OPEN,
                            new TlsEndpoint(
                                    new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                                    /* isOnly= */ false,
                                    TlsContext.of(files)));
            SERVERS.add(server);
            PLAIN.add("127.0.0.1:" + server.localAddress().getPort());
            TLS.add("127.0.0.1:" + Objects.requireNonNull(server.tlsAddress()).getPort());
        }
    }

    @AfterAll
    static void stop() {
        NODES.forEach(FakeNode::close);
        SERVERS.forEach(SierraServer::close);
    }

    private CommandLineResult status(String... options) {
        for (int i = 0; i < NODES.size(); i++) {
            cluster.nodeIndex = i;
            NODES.get(i).join(cluster.status());
        }
        List<String> arguments = new ArrayList<>(List.of("cluster", "status"));
        arguments.addAll(List.of(options));
        return CommandLineResult.of(home, arguments.toArray(String[]::new));
    }

    private CommandLineResult byTls(String option) {
        return status(
                "--address",
                TLS.getFirst(),
                "--tls",
                "--cacert",
                identity.certificate().toString(),
                option);
    }

    private static void assertEnd(CommandLineResult run, int exitCode, String lastLine) {
        assertThat(run.out()).endsWith(lastLine + "\n");
        assertThat(run.exitCode()).isEqualTo(exitCode);
    }

    @Test
    void statusWait_usesTlsForAllNodesOrForNone() {
        assertEnd(byTls("--wait=60"), 0, "restart: ready");
        assertEnd(status("--address", PLAIN.getFirst(), "--wait=60"), 0, "restart: ready");
    }

    @Test
    void wait_nodeWithoutTlsAddress_isNotQueriedInPlainText() {
        cluster.tlsAddresses = List.of(TLS.get(0), "", TLS.get(2));

        assertEnd(byTls("--wait"), 3, "restart: unknown, node 1: no TLS address known");
        assertThat(byTls("--watch").out())
                .containsPattern("\n +1 up .* no TLS address known .* -\n")
                .contains(TLS.get(2))
                .doesNotContain(PLAIN);
    }

    @Test
    void wait_tlsOnlyNodesWithoutTlsFlag_suggestsTls() {
        cluster.clientAddresses = TLS;

        assertEnd(
                status("--address", PLAIN.getFirst(), "--wait"),
                3,
                "restart: unknown, node 1: accepts only TLS connections, use --tls");
    }
}
