package io.sierra.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.cluster.Node;
import io.sierra.server.access.AccessControlOptions;
import io.sierra.server.testing.FakeNode;
import io.sierra.server.testing.RespClient;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the console's files and WebSocket with raw HTTP requests. */
@IntegrationTest
final class ConsoleConnectionTest {
    private static final String UPGRADE =
            String.join(
                    "\r\n",
                    "Upgrade: websocket",
                    "Connection: Upgrade",
                    "Sec-WebSocket-Version: 13",
                    "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==",
                    "");

    private static ConsoleServer server;

    private String host;
    private Socket socket;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        server = new ConsoleServer(directory, AccessControlOptions.OPEN);
    }

    @AfterAll
    static void stop() {
        server.close();
    }

    @BeforeEach
    void connect() throws IOException {
        connect(URI.create(server.page()));
    }

    private void connect(URI page) throws IOException {
        host = page.getAuthority();
        socket = new Socket(page.getHost(), page.getPort());
        socket.setSoTimeout(20_000);
    }

    @AfterEach
    void disconnect() throws IOException {
        socket.close();
    }

    /** Sends a GET request and returns the response up to the end of its headers. */
    private String headersOf(String path, String... headers) throws IOException {
        send(
                ("GET " + path + " HTTP/1.1\r\n" + String.join("", headers) + "\r\n")
                        .getBytes(StandardCharsets.US_ASCII));
        return readTo("\r\n\r\n");
    }

    private void send(byte[] bytes) throws IOException {
        socket.getOutputStream().write(bytes);
    }

    private String readTo(String end) throws IOException {
        InputStream in = socket.getInputStream();
        ByteArrayOutputStream read = new ByteArrayOutputStream();
        String text = "";
        while (!text.endsWith(end)) {
            int next = in.read();
            if (next < 0) {
                throw new EOFException("after: " + text);
            }
            read.write(next);
            text = read.toString(StandardCharsets.ISO_8859_1);
        }
        return text;
    }

    @Test
    void webSocket_carriesRespAcrossMessageBoundaries() throws IOException {
        assertThat(upgrade())
                .startsWith("HTTP/1.1 101 ")
                .contains("sec-websocket-accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n");

        send(masked("*1\r\n$4\r\nPI"));
        send(masked("NG\r\n"));
        assertThat(readTo("+PONG\r\n")).isEqualTo("\u0082\u0007+PONG\r\n");

        send(masked("*2\r\n$6\r\nCLIENT\r\n$4\r\nINFO\r\n"));
        assertThat(readTo("lib-ver=\n"))
                .contains(" addr=127.0.0.1:" + socket.getLocalPort())
                .contains(" laddr=" + host);
    }

    private String upgrade() throws IOException {
        return headersOf(
                ConsoleWebSocketUpgrader.PATH,
                "Host: " + host + "\r\n",
                "Origin: http://" + host + "\r\n",
                UPGRADE);
    }

    /** Without back-pressure, the replies to the client's WebSocket pings would pile up. */
    @Test
    @SystemTest
    void clientThatQuitAndStoppedReading_getsBackPressure() throws Exception {
        try (RespClient client = server.client()) {
            client.call("EAPPEND", "long", "E", "PAYLOAD", "x".repeat(1 << 20));
        }
        upgrade();
        ByteArrayOutputStream requests = new ByteArrayOutputStream();
        for (int i = 0; i < 30; i++) { // more than the socket buffers hold
            requests.writeBytes(masked(RespClient.request("ESCAN", "long", "-", "+")));
        }
        requests.writeBytes(masked(RespClient.request("QUIT")));
        send(requests.toByteArray());

        String ping = "\u0089\u00FD\0\0\0\0" + "x".repeat(125);
        byte[] pings = ping.repeat(1 << 12).getBytes(StandardCharsets.ISO_8859_1);
        AtomicInteger sent = new AtomicInteger();
        Thread sender =
                Thread.startVirtualThread(() -> {
                    try {
                        while (sent.get() < 40) {
                            send(pings);
                            sent.incrementAndGet();
                        }
                    } catch (IOException _) {
                        // The socket is closed at the end of the test.
                    }
                });
        int before;
        do {
            before = sent.get();
        } while (!sender.join(Duration.ofSeconds(5)) && sent.get() > before);
        assertThat(sender.isAlive()).as("the server has stopped reading").isTrue();
    }

    @Test
    void connection_whoseSetupFails_isClosed() throws IOException {
        AtomicBoolean isBroken = new AtomicBoolean();
        FakeNode fake = new FakeNode();
        Node node =
                (Node)
                        Proxy.newProxyInstance(
                                Node.class.getClassLoader(),
                                new Class<?>[] {Node.class},
                                (_, method, arguments) -> {
                                    if (isBroken.get() && method.getName().equals("reader")) {
                                        throw new IllegalStateException("a test");
                                    }
                                    return method.invoke(fake, arguments);
                                });
        try (ConsoleServer broken = new ConsoleServer(node, AccessControlOptions.OPEN)) {
            socket.close();
            connect(URI.create(broken.page()));
            isBroken.set(true);

            assertThat(upgrade()).startsWith("HTTP/1.1 101 ");
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
    }

    /** Encodes a short binary WebSocket message with an all-zero mask. */
    private static byte[] masked(String text) {
        return ("\u0082" + (char) (0x80 | text.length()) + "\0\0\0\0" + text)
                .getBytes(StandardCharsets.ISO_8859_1);
    }

    @ParameterizedTest
    @CsvSource({
        "http://attacker.example, ",
        "http://127.0.0.1, ",
        "null, ",
        "http://attacker.example:19090, attacker.example:19090"
    })
    void crossOriginConnection_isRejected(String origin, @Nullable String otherHost)
            throws IOException {
        assertThat(
                        headersOf(
                                ConsoleWebSocketUpgrader.PATH,
                                "Host: " + (otherHost == null ? host : otherHost) + "\r\n",
                                "Origin: " + origin + "\r\n",
                                UPGRADE))
                .startsWith("HTTP/1.1 403 ");
    }

    @Test
    void browserTabCredential_requiresTheTabIdAndAnAllowedHost() throws IOException {
        String id = "0123456789abcdef".repeat(2);
        String tab = ConsoleLoginKeyStore.HEADER + ": " + id + "\r\n";
        String own = "Host: " + host + "\r\n";
        assertThat(headersOf(ConsoleLoginKeyStore.PATH, own, tab)).startsWith("HTTP/1.1 404 ");
        String origin = "Origin: http://" + host + "\r\n";
        assertThat(headersOf(ConsoleWebSocketUpgrader.PATH + "?tab=" + id, own, origin, UPGRADE))
                .contains("HTTP/1.1 101 ");

        try (Socket _ = socket) {
            connect();
            assertThat(headersOf(ConsoleLoginKeyStore.PATH, own)).startsWith("HTTP/1.1 404 ");
            assertThat(headersOf(ConsoleLoginKeyStore.PATH, "Host: other.example\r\n", tab))
                    .contains("HTTP/1.1 403 ");
            assertThat(headersOf(ConsoleLoginKeyStore.PATH, own, tab))
                    .contains("HTTP/1.1 200 ", "cache-control: no-store")
                    .doesNotContainIgnoringCase("access-control");
        }
    }

    @Test
    void connectionWithoutOrigin_isRejected() throws IOException {
        assertThat(headersOf(ConsoleWebSocketUpgrader.PATH, "Host: " + host + "\r\n", UPGRADE))
                .startsWith("HTTP/1.1 403 ");
        assertThat(headersOf(ConsoleWebSocketUpgrader.PATH, "Host: " + host + "\r\n"))
                .contains("HTTP/1.1 400 ");
    }

    @Test
    void indexPage_requiresAnAllowedHostAndSetsSecurityHeaders() throws IOException {
        String html = "Accept: text/html\r\n";
        assertThat(headersOf("/", "Host: attacker.example\r\n", html)).startsWith("HTTP/1.1 403 ");
        socket.getInputStream().skipNBytes(socket.getInputStream().available());

        assertThat(headersOf("/", "Host: " + host + "\r\n", html))
                .startsWith("HTTP/1.1 200 ")
                .contains("content-type: text/html; charset=utf-8\r\n")
                .contains("script-src 'self';")
                .contains("frame-ancestors 'none'\r\n")
                .doesNotContain("unsafe")
                .doesNotContainIgnoringCase("access-control");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "/console/",
                "/console/package-info.class",
                "/console/../AdminRouter.class",
                "/console/none.js"
            })
    void unknownPaths_return404(String path) throws IOException {
        assertThat(headersOf(path, "Host: " + host + "\r\n")).startsWith("HTTP/1.1 404 ");
    }

    @Test
    void workerPolicy_forbidsNetworkAccess() throws IOException {
        assertThat(headersOf("/console/fold-worker.js", "Host: " + host + "\r\n"))
                .contains("default-src 'none'; script-src 'unsafe-eval'; ");
    }
}
