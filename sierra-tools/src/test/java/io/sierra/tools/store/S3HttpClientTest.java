package io.sierra.tools.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.backup.BackupTarget;
import io.sierra.backup.targets.ObjectStore;
import io.sierra.server.testing.TestTlsIdentity;
import io.sierra.storage.io.StorageUnavailableException;
import io.sierra.storage.meta.WrongSettingException;
import io.sierra.testing.IntegrationTest;
import io.sierra.testing.SystemTest;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ServerSocketFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;

/** Uploads to a server that, like MinIO, rejects an upload without reading it. */
@IntegrationTest
class S3HttpClientTest {
    private static final int LARGE_BYTES = 1 << 20;

    /** The request line and the headers of each request, in lower case. */
    private final List<List<String>> requests = new CopyOnWriteArrayList<>();

    @TempDir private Path directory;
    private final List<ServerSocket> servers = new ArrayList<>();
    private volatile boolean isFull;
    private volatile boolean continuesAfterBody;

    /** The status line and the headers of every reply, or empty to behave like S3. */
    private volatile String rejection = "";

    private String listen(ServerSocketFactory sockets) throws IOException {
        return listen(sockets, "127.0.0.1");
    }

    private String listen(ServerSocketFactory sockets, String host) throws IOException {
        ServerSocket server = sockets.createServerSocket(0, 0, InetAddress.ofLiteral(host));
        servers.add(server);
        Thread.ofPlatform().daemon().start(() -> serve(server));
        return host + ":" + server.getLocalPort();
    }

    @AfterEach
    void close() throws IOException {
        for (ServerSocket server : servers) {
            server.close();
        }
    }

    private static ObjectStore open(String endpoint, Map<String, String> environment)
            throws IOException {
        return S3ObjectStore.open(
                "s3://backups/shop",
                S3Server.clientBuilder(endpoint, environment),
                S3OutageRetrier.NONE);
    }

    @ParameterizedTest
    @SystemTest
    @ValueSource(ints = {300 << 10, S3ObjectStore.PART_BYTES, S3ObjectStore.PART_BYTES + 1})
    void earlyRejection_keepsItsError(int lengthBytes) throws IOException {
        Path file = Files.write(directory.resolve("a"), new byte[lengthBytes]);
        String address = listen(ServerSocketFactory.getDefault());
        try (ObjectStore store = open("http://" + address, Map.of())) {
            isFull = true;
            assertThatThrownBy(() -> store.put("a", file))
                    .hasMessageContaining("XMinioAdminBucketQuotaExceeded")
                    .matches(e -> BackupTarget.isDiskFullMessage(e.getMessage()));

            isFull = false;
            store.put("a", file);
        }
    }

    @Test
    @SystemTest
    void privateAuthority_isTrustedOnlyThroughTheBundle() throws Exception {
        TestTlsIdentity identity = TestTlsIdentity.create(directory, "store");
        String endpoint =
                "https://"
                        + listen(
                                identity.clientContext(List.of(identity)).getServerSocketFactory());

        assertThatThrownBy(() -> open(endpoint, Map.of()))
                .isNotInstanceOf(StorageUnavailableException.class)
                .hasMessageContainingAll("is not trusted", "AWS_CA_BUNDLE");
        try (ObjectStore store =
                open(endpoint, Map.of("AWS_CA_BUNDLE", identity.certificate().toString()))) {
            assertThat(store.create("small", new byte[1])).isTrue();
            assertThat(store.create("large", new byte[LARGE_BYTES])).isTrue();
            isFull = true;
            assertThatThrownBy(() -> store.create("a", new byte[LARGE_BYTES]))
                    .hasMessageContaining("the bucket is full");
        }
    }

    @Test
    @SystemTest
    void certificateForAnotherName_isNoOutage() throws Exception {
        TestTlsIdentity identity = TestTlsIdentity.create(directory, "store");
        var sockets = identity.clientContext(List.of(identity)).getServerSocketFactory();
        String endpoint = "https://" + listen(sockets, "127.0.0.2");
        var environment = Map.of("AWS_CA_BUNDLE", identity.certificate().toString());

        assertThatThrownBy(() -> open(endpoint, environment))
                .isNotInstanceOf(StorageUnavailableException.class)
                .hasMessageContaining("the certificate of " + endpoint + " is for another name");
    }

    @ParameterizedTest
    @CsvSource({"http, 403", "http, 407", "https, 403", "https, 407"})
    void rejectionByTheProxy_namesTheProxy(String scheme, int status) throws IOException {
        String proxy = listen(ServerSocketFactory.getDefault());
        rejection = status + " Rejected";
        var environment = Map.of(scheme + "_proxy", "a:secret@" + proxy);

        assertThatThrownBy(() -> open(scheme + "://" + proxy, environment))
                .isNotInstanceOf(StorageUnavailableException.class)
                .hasMessageContaining(
                        "the proxy http://%s rejected the request with status %d", proxy, status)
                .hasMessageNotContainingAny("credentials", "secret");
        assertThat(requests).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(strings = {"X-Amz-Request-Id: 1", "Content-Type: application/xml"})
    void rejectionByS3BehindAProxy_namesTheCredentials(String header) throws IOException {
        String endpoint = "http://" + listen(ServerSocketFactory.getDefault());
        rejection = "403 Forbidden\r\n" + header;

        assertThatThrownBy(() -> open(endpoint, Map.of("HTTP_PROXY", endpoint)))
                .hasMessageEndingWith("status 403; check the credentials and their permissions");
    }

    @Test
    void unusableBundle_isNamed() throws IOException {
        Path bundle = directory.resolve("ca.pem");
        assertThatThrownBy(() -> S3TrustManagerFactory.of(bundle.toString()))
                .isInstanceOf(WrongSettingException.class)
                .hasMessage("AWS_CA_BUNDLE names %s, which is missing or unreadable", bundle);
        for (String contents : List.of("", "text")) {
            Files.writeString(bundle, contents);
            assertThatThrownBy(() -> S3TrustManagerFactory.of(bundle.toString()))
                    .hasMessageContaining("not a PEM file");
        }
    }

    @Test
    void largeUpload_usesTheProxyOfTheOtherRequests() throws IOException {
        String endpoint = "http://" + listen(ServerSocketFactory.getDefault());
        var proxy = Map.of("HTTP_PROXY", endpoint.replace("//", "//a:%62@"));

        try (ObjectStore store = open(endpoint, proxy)) {
            assertThat(store.create("a", new byte[LARGE_BYTES])).isTrue();
        }

        assertThat(requests)
                .hasSize(2)
                .allMatch(head -> head.getFirst().contains(" " + endpoint + "/backups"))
                .allMatch(head -> head.contains("proxy-authorization: basic ytpi"));
    }

    @Test
    void httpsRequest_asksTheHttpsProxyForATunnel() throws IOException {
        String proxy = listen(ServerSocketFactory.getDefault());
        var request =
                SdkHttpRequest.builder().uri("https://" + proxy).method(SdkHttpMethod.GET).build();
        var proxies = new ProxyVariables(Map.of("HTTPS_PROXY", "a:b@" + proxy));

        try (var client = new S3HttpClient.Builder(proxies, null).build()) {
            var call = client.prepareRequest(HttpExecuteRequest.builder().request(request).build());
            assertThatThrownBy(call::call)
                    .as("the tunnel is closed")
                    .isInstanceOf(IOException.class);
        }

        assertThat(requests.getFirst())
                .startsWith("connect " + proxy + " http/1.1")
                .contains("proxy-authorization: basic ytpi");
    }

    @Test
    void invalidProxy_isNoOutage() throws IOException {
        String endpoint = "http://" + listen(ServerSocketFactory.getDefault());

        assertThatThrownBy(() -> open(endpoint, Map.of("HTTP_PROXY", "socks5://127.0.0.1")))
                .isInstanceOf(WrongSettingException.class)
                .hasMessageStartingWith("HTTP_PROXY must be like");
        assertThat(requests).isEmpty();
    }

    @Test
    @SystemTest
    void lateContinue_doesNotHideTheReply() throws IOException {
        String endpoint = "http://" + listen(ServerSocketFactory.getDefault());
        continuesAfterBody = true;

        try (ObjectStore store = open(endpoint, Map.of())) {
            assertThat(store.create("a", new byte[LARGE_BYTES])).isTrue();
        }

        assertThat(requests)
                .filteredOn(head -> head.contains("expect: 100-continue"))
                .as("no retry")
                .hasSize(1);
    }

    @Test
    void stalledUpload_endsWhenTheSdkAbortsIt() throws IOException {
        var server = new ServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1")); // never accepts
        servers.add(server);
        var request =
                SdkHttpRequest.builder()
                        .uri("http://127.0.0.1:" + server.getLocalPort())
                        .method(SdkHttpMethod.PUT)
                        .putHeader("Expect", "100-continue")
                        .putHeader("Content-Length", "1")
                        .build();
        try (var client = new S3HttpClient.Builder(new ProxyVariables(Map.of()), null).build()) {
            var upload =
                    client.prepareRequest(
                            HttpExecuteRequest.builder()
                                    .request(request)
                                    .contentStreamProvider(
                                            () -> new ByteArrayInputStream(new byte[1]))
                                    .build());
            Thread.ofPlatform().start(upload::abort);

            assertThatThrownBy(upload::call).isInstanceOf(IOException.class);
        }
    }

    private void serve(ServerSocket server) {
        while (!server.isClosed()) {
            try (Socket socket = server.accept()) {
                answer(socket);
            } catch (IOException _) {
                // The test has ended, or the client has rejected the certificate.
            }
        }
    }

    private void answer(Socket socket) throws IOException {
        var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
        List<String> head = new CopyOnWriteArrayList<>();
        for (String line = in.readLine(); line != null && !line.isEmpty(); line = in.readLine()) {
            head.add(line.toLowerCase(Locale.ROOT));
        }
        if (head.isEmpty()) return;
        requests.add(head);
        if (!rejection.isEmpty()) {
            String reply =
                    "HTTP/1.1 " + rejection + "\r\nConnection: close\r\nContent-Length: 0\r\n\r\n";
            socket.getOutputStream().write(reply.getBytes(ISO_8859_1));
            return;
        }
        if (isFull && head.getFirst().startsWith("put")) {
            reply(socket, 400, "<Error><Code>XMinioAdminBucketQuotaExceeded</Code></Error>");
            return;
        }
        if (!continuesAfterBody) {
            sendContinue(socket, head);
        }
        for (String header : head) {
            if (header.startsWith("content-length: ")) {
                var _ = in.skip(Long.parseLong(header.substring(header.indexOf(' ') + 1)));
            }
        }
        if (continuesAfterBody) {
            sendContinue(socket, head);
        }
        reply(socket, 200, "<Result><UploadId>u</UploadId></Result>");
    }

    private static void sendContinue(Socket socket, List<String> head) throws IOException {
        if (head.contains("expect: 100-continue")) {
            socket.getOutputStream().write("HTTP/1.1 100 Continue\r\n\r\n".getBytes(ISO_8859_1));
        }
    }

    private static void reply(Socket socket, int status, String body) throws IOException {
        String head =
                "HTTP/1.1 "
                        + status
                        + " Status\r\nConnection: close\r\nContent-Length: "
                        + body.length();
        socket.getOutputStream().write((head + "\r\n\r\n" + body).getBytes(ISO_8859_1));
    }
}
