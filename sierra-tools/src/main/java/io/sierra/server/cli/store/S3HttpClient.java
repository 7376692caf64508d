package io.sierra.server.cli.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.net.ProxySelector;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.http.SystemPropertyTlsKeyManagersProvider;
import software.amazon.awssdk.http.urlconnection.ProxyConfiguration;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.utils.AttributeMap;
import software.amazon.awssdk.utils.StringUtils;

/**
 * The SDK's {@code HttpURLConnection} client, except for uploads with {@code Expect: 100-continue}.
 * If the store rejects such an upload, that client drops the error's body, so these uploads use
 * {@link HttpClient}. Omitting the header would lose the error too, because a store may close the
 * connection instead of reading a rejected upload.
 */
final class S3HttpClient implements SdkHttpClient {
    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

    /** {@link HttpClient} sets these headers itself. */
    private static final Set<String> RESERVED_HEADERS = Set.of("content-length", "expect", "host");

    private final ProxyConfiguration proxy;
    private final SdkHttpClient others;
    private final SSLContext tls;

    /** The clients for uploads, by host. Guarded by {@code this}. */
    private final Map<String, HttpClient> uploaders = new HashMap<>();

    /** Lets the SDK close the client that it builds. */
    static final class Factory implements SdkHttpClient.Builder<Factory> {
        private final TrustManager[] trust;
        private final ProxyConfiguration proxy;

        Factory(TrustManager[] trust, ProxyConfiguration proxy) {
            this.trust = trust;
            this.proxy = proxy;
        }

        @Override
        public SdkHttpClient buildWithDefaults(AttributeMap defaults) {
            return new S3HttpClient(trust, proxy, defaults);
        }
    }

    private S3HttpClient(TrustManager[] trust, ProxyConfiguration proxy, AttributeMap defaults) {
        this.proxy = proxy;
        this.others =
                UrlConnectionHttpClient.builder()
                        .proxyConfiguration(proxy)
                        .tlsTrustManagersProvider(() -> trust)
                        .buildWithDefaults(defaults);
        try {
            tls = SSLContext.getInstance("TLS");
            tls.init(SystemPropertyTlsKeyManagersProvider.create().keyManagers(), trust, null);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this Java runtime does not support TLS", e);
        }
    }

    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
        return request.httpRequest().firstMatchingHeader("Expect").isPresent()
                ? new Upload(request)
                : others.prepareRequest(request);
    }

    /** Follows the rule of {@link UrlConnectionHttpClient}. */
    private boolean usesProxy(String host) {
        return proxy.host() != null
                && proxy.nonProxyHosts().stream().noneMatch(host.toLowerCase(Locale.ROOT)::matches);
    }

    private synchronized HttpClient uploaderFor(String host) {
        return uploaders.computeIfAbsent(host, this::newUploader);
    }

    private HttpClient newUploader(String host) {
        HttpClient.Builder builder =
                HttpClient.newBuilder()
                        .version(HttpClient.Version.HTTP_1_1)
                        .connectTimeout(CONNECT_TIMEOUT)
                        .sslContext(tls);
        if (usesProxy(host)) {
            builder.proxy(
                    ProxySelector.of(
                            InetSocketAddress.createUnresolved(proxy.host(), proxy.port())));
        }
        return builder.build();
    }

    private HttpRequest convert(HttpExecuteRequest upload) {
        SdkHttpRequest request = upload.httpRequest();
        long length = Long.parseLong(request.firstMatchingHeader("Content-Length").orElseThrow());
        var body =
                BodyPublishers.ofInputStream(
                        upload.contentStreamProvider().orElseThrow()::newStream);
        HttpRequest.Builder builder =
                HttpRequest.newBuilder(request.getUri())
                        .expectContinue(true)
                        .method(
                                request.method().name(),
                                BodyPublishers.fromPublisher(body, length));
        request.forEachHeader((name, values) -> {
            if (!RESERVED_HEADERS.contains(name.toLowerCase(Locale.ROOT))) {
                values.forEach(value -> builder.header(name, value));
            }
        });
        if (usesProxy(request.host())
                && !StringUtils.isEmpty(proxy.username())
                && !StringUtils.isEmpty(proxy.password())) {
            byte[] credentials = (proxy.username() + ":" + proxy.password()).getBytes(UTF_8);
            builder.header(
                    "Proxy-Authorization",
                    "Basic " + Base64.getEncoder().encodeToString(credentials));
        }
        return builder.build();
    }

    private static HttpExecuteResponse convert(HttpResponse<byte[]> reply) {
        return HttpExecuteResponse.builder()
                .response(
                        SdkHttpResponse.builder()
                                .statusCode(reply.statusCode())
                                .headers(reply.headers().map())
                                .build())
                .responseBody(AbortableInputStream.create(new ByteArrayInputStream(reply.body())))
                .build();
    }

    private final class Upload implements ExecutableHttpRequest {
        private final HttpExecuteRequest request;
        private final CompletableFuture<Void> aborted = new CompletableFuture<>();

        Upload(HttpExecuteRequest request) {
            this.request = request;
        }

        @Override
        public HttpExecuteResponse call() throws IOException {
            CompletableFuture<HttpResponse<byte[]>> reply =
                    uploaderFor(request.httpRequest().host())
                            .sendAsync(convert(request), BodyHandlers.ofByteArray());
            var _ = aborted.thenRun(() -> reply.cancel(true));
            try {
                return convert(reply.get());
            } catch (ExecutionException e) {
                throw new IOException(String.valueOf(e.getCause()), e.getCause());
            } catch (CancellationException e) {
                throw new IOException("the upload was aborted", e);
            } catch (InterruptedException _) {
                abort();
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("the upload was interrupted");
            }
        }

        @Override
        public void abort() {
            aborted.complete(null);
        }
    }

    @Override
    public synchronized void close() {
        others.close();
        uploaders.values().forEach(HttpClient::shutdownNow);
    }
}
