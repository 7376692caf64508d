package io.sierra.tools.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.InetAddress;
import java.net.URI;
import java.net.URL;
import java.net.URLDecoder;
import java.net.UnknownHostException;
import org.apache.hc.client5.http.DnsResolver;
import org.apache.hc.client5.http.SystemDefaultDnsResolver;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;

/**
 * An HTTP proxy.
 *
 * @param login the user and the password, percent-encoded and separated by a colon
 */
record HttpProxy(String scheme, String host, int port, @Nullable String login) {
    static HttpProxy of(URL url) {
        int port = url.getPort() < 0 ? url.getDefaultPort() : url.getPort();
        return new HttpProxy(url.getProtocol(), url.getHost(), port, url.getUserInfo());
    }

    /** Configures the SDK's client, which also needs the {@link #resolver}. */
    void configure(ProxyConfiguration.Builder configuration) {
        configuration.endpoint(URI.create(scheme + "://" + alias() + ":" + port));
        if (login != null) {
            String[] parts = login.split(":", 2);
            configuration
                    .username(decode(parts[0]))
                    .password(parts.length > 1 ? decode(parts[1]) : "")
                    .preemptiveBasicAuthenticationEnabled(true);
        }
    }

    /** Returns a resolver that looks up the proxy under its real name. */
    DnsResolver resolver() {
        return new SystemDefaultDnsResolver() {
            @Override
            public InetAddress[] resolve(String name) throws UnknownHostException {
                return super.resolve(name.equals(alias()) ? host : name);
            }
        };
    }

    /** The SDK takes the proxy as a {@link URI}, whose host cannot contain an underscore. */
    private String alias() {
        return host.replace("_", "x5f");
    }

    private static String decode(String text) {
        return URLDecoder.decode(text.replace("+", "%2B"), UTF_8);
    }

    /** Omits the login. */
    @Override
    public String toString() {
        return scheme + "://" + host + ":" + port;
    }
}
