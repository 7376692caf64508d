package io.sierra.server.e2e;

import static io.sierra.server.testing.TestTlsIdentity.PASSWORD;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.RedisURI;
import io.lettuce.core.SslOptions;
import io.sierra.cluster.LocalNode;
import io.sierra.cluster.NodeOptions;
import io.sierra.server.SierraServer;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.connection.TlsEndpoint;
import io.sierra.server.testing.ProgramAssumptions;
import io.sierra.server.testing.RespClient;
import io.sierra.server.testing.TestServer;
import io.sierra.server.testing.TestTlsIdentity;
import io.sierra.server.tls.TlsContext;
import io.sierra.server.tls.TlsFiles;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.Timeout.ThreadMode;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.JedisPubSub;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.RedisClient;
import redis.clients.jedis.commands.ProtocolCommand;

@SuppressWarnings("deprecation") // sendCommand works in every Jedis version
@Timeout(value = 60, threadMode = ThreadMode.SEPARATE_THREAD)
@SystemTest
class TlsTest {
    private static final int PIPELINE = 1000;

    /** A payload size that exceeds a reply chunk, a TLS record and the socket buffer. */
    private static final int LONG = 3 << 20;

    @TempDir static Path files;
    private static TestTlsIdentity identity;
    private static TestTlsIdentity someClient;
    private static TestTlsIdentity stranger;

    @TempDir Path directory;

    @SuppressWarnings("NullAway.Init") // set by start()
    private LocalNode node;

    @SuppressWarnings("NullAway.Init") // set by start()
    private SierraServer server;

    private enum SierraCommand implements ProtocolCommand {
        EAPPEND,
        ESCAN,
        ESVER;

        @Override
        public byte[] getRaw() {
            return name().getBytes(StandardCharsets.US_ASCII);
        }
    }

    @BeforeAll
    static void makeFiles() throws Exception {
        identity = TestTlsIdentity.create(files, "server");
        someClient = TestTlsIdentity.create(files, "client");
        stranger = TestTlsIdentity.create(files, "stranger");
    }

    private void start(boolean isOnly, @Nullable Path clientAuthorities) throws Exception {
        node = LocalNode.open(NodeOptions.in(directory));
        TlsFiles tls =
                new TlsFiles(identity.certificate(), identity.key(), null, clientAuthorities);
        server =
                TestServer.startOn(
                        node,
                        new TestServer.Settings().toOptions(),
                        AccessControlOptions.OPEN,
                        new TlsEndpoint(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                                isOnly,
                                TlsContext.of(tls)));
    }

    @AfterEach
    void stop() {
        server.close();
        node.close();
    }

    private int port() {
        return Objects.requireNonNull(server.tlsAddress()).getPort();
    }

    private SSLSocket connect(SSLContext context) throws IOException {
        SSLSocket socket = (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port());
        socket.setSoTimeout(20_000);
        return socket;
    }

    private static String ping(SSLSocket socket) throws IOException {
        socket.getOutputStream().write("PING\r\n".getBytes(StandardCharsets.US_ASCII));
        return new String(socket.getInputStream().readNBytes(7), StandardCharsets.US_ASCII);
    }

    private RedisClient jedis() throws Exception {
        return RedisClient.builder()
                .fromURI(URI.create("rediss://127.0.0.1:" + port()))
                .clientConfig(
                        DefaultJedisClientConfig.builder()
                                .timeoutMillis(RespClient.TIMEOUT_MILLIS)
                                .ssl(true)
                                .sslSocketFactory(
                                        identity.clientContext(List.of()).getSocketFactory())
                                .build())
                .build();
    }

    @Test
    void jedis_appendsReadsPipelinesAndSubscribes() throws Exception {
        start(/* isOnly= */ false, null);
        try (RedisClient client = jedis();
                RedisClient writer = jedis()) {
            String payload = "x".repeat(LONG);
            writer.sendCommand(SierraCommand.EAPPEND, "long", "E", "PAYLOAD", payload);
            assertThat(client.sendCommand(SierraCommand.ESCAN, "long", "-", "+").toString())
                    .isNotEmpty();
            try (Pipeline pipeline = writer.pipelined()) {
                for (int i = 0; i < PIPELINE; i++) {
                    pipeline.sendCommand(SierraCommand.EAPPEND, "s", "E", Integer.toString(i));
                }
                assertThat(pipeline.syncAndReturnAll()).hasSize(PIPELINE);
            }
            assertThat(client.sendCommand(SierraCommand.ESVER, "s")).isEqualTo(PIPELINE - 1L);

            ReceivedMessageQueue receivedMessages = new ReceivedMessageQueue();
            Thread listening =
                    Thread.ofVirtual()
                            .start(() ->
                                    client.subscribe(
                                            new JedisPubSub() {
                                                @Override
                                                public void onMessage(String channel, String text) {
                                                    receivedMessages.add(
                                                            channel + ' ' + text.length());
                                                    unsubscribe();
                                                }
                                            },
                                            "sierra:stream:long?from=0"));
            receivedMessages.expect("sierra:stream:long?from=0 31");
            listening.join();
        }
    }

    @Test
    void lettuce_connects() throws Exception {
        start(/* isOnly= */ true, null);
        RedisURI uri = RedisURI.create("rediss://127.0.0.1:" + port());
        try (var client = io.lettuce.core.RedisClient.create(uri)) {
            client.setOptions(
                    ClientOptions.builder()
                            .sslOptions(
                                    SslOptions.builder()
                                            .truststore(identity.trusted().toFile(), PASSWORD)
                                            .build())
                            .build());
            assertThat(client.connect().sync().ping()).isEqualTo("PONG");
        }
    }

    @Test
    void redisCli_connects() throws Exception {
        start(/* isOnly= */ false, identity.certificate());
        ProgramAssumptions.assumeInstalled("redis-cli", "TLS through redis-cli");
        String output =
                RedisCli.run(
                        Objects.requireNonNull(server.tlsAddress()),
                        List.of(
                                "--tls",
                                "--cacert",
                                identity.certificate().toString(),
                                "--cert",
                                identity.certificate().toString(),
                                "--key",
                                identity.key().toString()),
                        List.of("PING", "EAPPEND s E", "ESVER s"));

        assertThat(output).startsWith("PONG\n").endsWith("(integer) 0\n");
    }

    @Test
    void plaintextClients_workOnlyOnThePlaintextPort() throws Exception {
        start(/* isOnly= */ false, null);
        InetSocketAddress tlsAddress = Objects.requireNonNull(server.tlsAddress());
        assertThat(tlsAddress).isNotEqualTo(server.localAddress());
        try (RespClient plain = new RespClient(tlsAddress)) {
            plain.send("PING");
            assertThat(plain.readToEnd()).doesNotContain("PONG");
        }
        try (RespClient plain = new RespClient(server.localAddress());
                SSLSocket encrypted = connect(identity.clientContext(List.of()))) {
            assertThat(plain.call("PING")).isEqualTo("+PONG\r\n");
            assertThat(ping(encrypted)).isEqualTo("+PONG\r\n");
        }
    }

    @Test
    void tlsOnlyMode_opensNoPlaintextPort() throws Exception {
        start(/* isOnly= */ true, null);

        assertThat(server.localAddress()).isEqualTo(server.tlsAddress());
        try (SSLSocket encrypted = connect(identity.clientContext(List.of()))) {
            assertThat(ping(encrypted)).isEqualTo("+PONG\r\n");
        }
    }

    @Test
    void mutualTls_acceptsOnlyTrustedClientCertificates() throws Exception {
        start(/* isOnly= */ true, someClient.certificate());
        try (SSLSocket known = connect(identity.clientContext(List.of(someClient)))) {
            assertThat(ping(known)).isEqualTo("+PONG\r\n");
        }
        for (List<TestTlsIdentity> others :
                List.of(List.of(stranger), List.<TestTlsIdentity>of())) {
            try (SSLSocket socket = connect(identity.clientContext(others))) {
                assertThatExceptionOfType(IOException.class).isThrownBy(() -> ping(socket));
            }
        }
    }

    @Test
    void versionsBeforeTls12_andRenegotiation_areRejected() throws Exception {
        start(/* isOnly= */ true, null);
        try (SSLSocket socket = connect(identity.clientContext(List.of()))) {
            socket.setEnabledProtocols(new String[] {"TLSv1.1"});
            assertThatExceptionOfType(SSLException.class).isThrownBy(socket::startHandshake);
        }
        try (SSLSocket socket = connect(identity.clientContext(List.of()))) {
            socket.setEnabledProtocols(new String[] {"TLSv1.2"});
            assertThat(ping(socket)).isEqualTo("+PONG\r\n");

            socket.startHandshake();
            assertThatExceptionOfType(IOException.class)
                    .as("a client that negotiates anew")
                    .isThrownBy(() -> ping(socket));
        }
    }
}
