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
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ServerSocketFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;

/** Uploads to a server that, like MinIO, rejects an upload without reading it. */
@IntegrationTest
class S3HttpClientTest {
    private static final int LARGE_BYTES = 1 << 20;

    /** The request line and the headers of each request, in lower case. */
    private final List<List<String>> requests = new CopyOnWriteArrayList<>();

    @TempDir private Path directory;
    private final List<ServerSocket> servers = new ArrayList<>();
    private volatile boolean isFull;

    private String listen(ServerSocketFactory sockets) throws IOException {
        ServerSocket server = sockets.createServerSocket(0, 0, InetAddress.ofLiteral("127.0.0.1"));
        servers.add(server);
        Thread.ofPlatform().daemon().start(() -> serve(server));
        return "127.0.0.1:" + server.getLocalPort();
    }

    @AfterEach
    void close() throws IOException {
        for (ServerSocket server : servers) {
            server.close();
        }
    }

    private static ObjectStore open(
            String endpoint, @Nullable Path bundle, ProxyConfiguration proxy) throws IOException {
        return S3ObjectStore.open(
                "s3://backups/shop",
                S3Server.clientBuilder(endpoint, bundle == null ? null : bundle.toString(), proxy),
                S3OutageRetrier.NONE);
    }

    @ParameterizedTest
    @ValueSource(ints = {300 << 10, S3ObjectStore.PART_BYTES, S3ObjectStore.PART_BYTES + 1})
    void earlyRejection_keepsItsError(int lengthBytes) throws IOException {
        Path file = Files.write(directory.resolve("a"), new byte[lengthBytes]);
        String address = listen(ServerSocketFactory.getDefault());
        try (ObjectStore store = open("http://" + address, null, S3Server.NO_PROXY)) {
            isFull = true;
            assertThatThrownBy(() -> store.put("a", file))
                    .hasMessageContaining("XMinioAdminBucketQuotaExceeded")
                    .matches(e -> BackupTarget.meansFull(e.getMessage()));

            isFull = false;
            store.put("a", file);
        }
    }

    @Test
    void privateAuthority_isTrustedOnlyThroughTheBundle() throws Exception {
        TestTlsIdentity identity = TestTlsIdentity.create(directory, "store");
        String endpoint =
                "https://"
                        + listen(
                                identity.clientContext(List.of(identity)).getServerSocketFactory());

        assertThatThrownBy(() -> open(endpoint, null, S3Server.NO_PROXY))
                .isNotInstanceOf(StorageUnavailableException.class)
                .hasMessageContainingAll("is not trusted", "AWS_CA_BUNDLE");
        try (ObjectStore store = open(endpoint, identity.certificate(), S3Server.NO_PROXY)) {
            assertThat(store.create("small", new byte[1])).isTrue();
            assertThat(store.create("large", new byte[LARGE_BYTES])).isTrue();
            isFull = true;
            assertThatThrownBy(() -> store.create("a", new byte[LARGE_BYTES]))
                    .hasMessageContaining("the bucket is full");
        }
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
        ProxyConfiguration proxy =
                S3Server.NO_PROXY.toBuilder()
                        .endpoint(URI.create(endpoint))
                        .username("a")
                        .password("b")
                        .build();

        try (ObjectStore store = open(endpoint, null, proxy)) {
            assertThat(store.create("a", new byte[LARGE_BYTES])).isTrue();
        }

        assertThat(requests)
                .hasSize(2)
                .allMatch(head -> head.getFirst().contains(" " + endpoint + "/backups"))
                .allMatch(head -> head.contains("proxy-authorization: basic ytpi"));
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
        try (var client = S3Clients.httpClient(null, S3Server.NO_PROXY).build()) {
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
        if (isFull && head.getFirst().startsWith("put")) {
            reply(socket, 400, "<Error><Code>XMinioAdminBucketQuotaExceeded</Code></Error>");
            return;
        }
        if (head.contains("expect: 100-continue")) {
            socket.getOutputStream().write("HTTP/1.1 100 Continue\r\n\r\n".getBytes(ISO_8859_1));
        }
        for (String header : head) {
            if (header.startsWith("content-length: ")) {
                var _ = in.skip(Long.parseLong(header.substring(header.indexOf(' ') + 1)));
            }
        }
        reply(socket, 200, "<Result><UploadId>u</UploadId></Result>");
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
