package io.sierra.tools.store;

import io.sierra.storage.meta.WrongSettingException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.NonRetryableException;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.utils.AttributeMap;

/**
 * Sends each request with the SDK's HTTP client, through the proxy that the {@link ProxyVariables}
 * select. An instance of that client has a single proxy, so this class keeps one for each proxy.
 */
final class S3HttpClient implements SdkHttpClient {
    /** Ends a stalled request. A busy server can take minutes to acknowledge a large upload. */
    static final Duration ATTEMPT_TIMEOUT = Duration.ofMinutes(3);

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

    /**
     * Creates the HTTP client of an SDK client, which then closes it.
     *
     * @param trust null for Java's trust store
     */
    record Builder(ProxyVariables proxies, TrustManager @Nullable [] trust)
            implements SdkHttpClient.Builder<Builder> {
        @Override
        public SdkHttpClient buildWithDefaults(AttributeMap defaults) {
            return new S3HttpClient(this, defaults);
        }
    }

    private final Builder settings;
    private final AttributeMap defaults;
    private final Map<Optional<HttpProxy>, SdkHttpClient> clientsByProxy =
            new ConcurrentHashMap<>();

    private S3HttpClient(Builder settings, AttributeMap defaults) {
        this.settings = settings;
        this.defaults = defaults;
    }

    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
        try {
            Optional<HttpProxy> proxy = settings.proxies().proxyFor(request.httpRequest().getUri());
            ExecutableHttpRequest prepared =
                    clientsByProxy.computeIfAbsent(proxy, this::create).prepareRequest(request);
            return proxy.isPresent() ? new ProxiedRequest(prepared, proxy.get()) : prepared;
        } catch (WrongSettingException e) {
            throw NonRetryableException.create(e.getMessage(), e);
        }
    }

    private SdkHttpClient create(Optional<HttpProxy> proxy) {
        ProxyConfiguration.Builder configuration =
                ProxyConfiguration.builder()
                        .useSystemPropertyValues(false)
                        .useEnvironmentVariableValues(false);
        proxy.ifPresent(selected -> selected.configure(configuration));
        return Apache5HttpClient.builder()
                .proxyConfiguration(configuration.build())
                .dnsResolver(proxy.map(HttpProxy::resolver).orElse(null))
                .connectionTimeout(CONNECT_TIMEOUT)
                .socketTimeout(ATTEMPT_TIMEOUT)
                .tlsTrustManagersProvider(settings::trust)
                .buildWithDefaults(defaults);
    }

    @Override
    public void close() {
        clientsByProxy.values().forEach(SdkHttpClient::close);
    }
}
