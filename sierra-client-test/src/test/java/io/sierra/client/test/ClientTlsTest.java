package io.sierra.client.test;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.Appended;
import io.sierra.client.RefusedException;
import io.sierra.client.SierraClient;
import io.sierra.client.Subscription;
import io.sierra.client.TypedEvents;
import io.sierra.client.UnavailableException;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.protocol.version.ExpectedVersion;
import io.sierra.server.SierraServer;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.connection.TlsEndpoint;
import io.sierra.server.testing.TestServer;
import io.sierra.server.testing.TestTlsIdentity;
import io.sierra.server.tls.TlsContext;
import io.sierra.server.tls.TlsFiles;
import io.sierra.testing.SystemTest;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests TLS connections and the errors for untrusted certificates. */
@SystemTest
class ClientTlsTest {
    private static final OrderFixture.Event PLACED =
            new OrderFixture.Placed("c", BigDecimal.TEN, "EUR");

    private static SierraServer start(LocalNode node, TestTlsIdentity identity) throws Exception {
        TlsFiles tls = new TlsFiles(identity.certificate(), identity.key(), null, null);
        InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        return TestServer.startOn(
                node,
                new TestServer.Settings().toOptions(),
                AccessControlOptions.OPEN,
                new TlsEndpoint(anyPort, false, TlsContext.of(tls)));
    }

    private static int portOf(SierraServer server) {
        return Objects.requireNonNull(server.tlsAddress()).getPort();
    }

    /** Two servers on one store act as two nodes without replication lag. */
    @Test
    void nodeWithUntrustedCertificate_isSkipped(@TempDir Path files) throws Exception {
        TestTlsIdentity identity = TestTlsIdentity.create(files, "server");
        try (LocalNode node = LocalNode.open(NodeOptions.in(files.resolve("data")));
                SierraServer good = start(node, identity);
                SierraServer bad = start(node, TestTlsIdentity.create(files, "stranger"))) {
            for (int i = 0; i < 10; i++) { // the client starts at a random node
                try (SierraClient client =
                        SierraClient.builder()
                                .nodes("127.0.0.1:" + portOf(good), "127.0.0.1:" + portOf(bad))
                                .tls(identity.certificate())
                                .connect()) {
                    TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
                    try (Subscription subscription = orders.follow().start(_ -> {})) {
                        Appended placed = orders.append("s" + i, ExpectedVersion.empty(), PLACED);
                        assertThat(subscription.awaitPast(placed, Duration.ofSeconds(20))).isTrue();
                    }
                }
            }
        }
    }

    @Test
    void connect_acceptsTrustedCertificate_andRejectsUntrusted(@TempDir Path files)
            throws Exception {
        TestTlsIdentity identity = TestTlsIdentity.create(files, "server");
        TestTlsIdentity stranger = TestTlsIdentity.create(files, "stranger");
        try (LocalNode node = LocalNode.open(NodeOptions.in(files.resolve("data")));
                SierraServer server = start(node, identity)) {
            int port = portOf(server);
            SierraClient.Builder builder = SierraClient.builder().nodes("127.0.0.1:" + port);
            try (SierraClient client = builder.tls(identity.certificate()).connect()) {
                TypedEvents<OrderFixture.Event> orders = client.store(OrderFixture.TYPES);
                try (Subscription subscription = orders.follow().start(_ -> {})) {
                    Appended placed = orders.append("größe", ExpectedVersion.empty(), PLACED);
                    assertThat(subscription.awaitPast(placed, Duration.ofSeconds(20))).isTrue();
                }
                assertThat(orders.read("größe")).hasSize(1);
            }
            assertThatThrownBy(() -> builder.tls(stranger.certificate()).connect())
                    .isInstanceOf(RefusedException.class)
                    .hasMessage(
                            "TLS handshake failed: the server's certificate is not signed by a"
                                    + " trusted authority (tls(…)) (127.0.0.1:"
                                    + port
                                    + ")");
            assertThatThrownBy(() ->
                            SierraClient.builder()
                                    .nodes("127.0.0.1:" + port)
                                    .timeout(Duration.ofMillis(300))
                                    .connect())
                    .isInstanceOf(UnavailableException.class)
                    .hasMessageContaining("if the server requires TLS, call tls()");
        }
    }
}
