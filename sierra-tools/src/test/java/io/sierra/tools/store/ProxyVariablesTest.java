package io.sierra.tools.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;

final class ProxyVariablesTest {
    private static final String SECURE = "https://s3.example.test:9000/backups";
    private static final String PLAIN = "http://s3.example.test/backups";
    private static final String DIRECT = "direct";

    private static String proxyFor(String url, Map<String, String> environment) throws IOException {
        return new ProxyVariables(environment)
                .proxyFor(URI.create(url))
                .map(HttpProxy::toString)
                .orElse(DIRECT);
    }

    @Test
    void schemeOfTheRequest_selectsTheVariable() throws IOException {
        assertThat(proxyFor(SECURE, Map.of("HTTPS_PROXY", "a:1"))).isEqualTo("http://a:1");
        assertThat(proxyFor(SECURE, Map.of("HTTP_PROXY", "a:1"))).isEqualTo(DIRECT);
        assertThat(proxyFor(PLAIN, Map.of("HTTP_PROXY", "https://a"))).isEqualTo("https://a:443");
        assertThat(proxyFor(PLAIN, Map.of("HTTPS_PROXY", "socks5://a"))).isEqualTo(DIRECT);
    }

    @Test
    void hostName_mayContainAnUnderscore() throws IOException {
        HttpProxy proxy =
                new ProxyVariables(Map.of("HTTPS_PROXY", "u_1:p+%40@web_proxy:3128"))
                        .proxyFor(URI.create(SECURE))
                        .orElseThrow();
        var builder = ProxyConfiguration.builder();
        proxy.configure(builder);
        ProxyConfiguration configuration = builder.build();

        assertThat(proxy).hasToString("http://web_proxy:3128");
        assertThat(configuration.host()).isNotNull();
        assertThat(configuration.port()).isEqualTo(3128);
        assertThat(configuration.username()).isEqualTo("u_1");
        assertThat(configuration.password()).isEqualTo("p+@");
    }

    @Test
    void lowercaseVariable_takesPrecedence_evenIfItIsEmpty() throws IOException {
        assertThat(proxyFor(SECURE, Map.of("HTTPS_PROXY", "a", "https_proxy", "b")))
                .isEqualTo("http://b:80");
        assertThat(proxyFor(SECURE, Map.of("HTTPS_PROXY", "a", "https_proxy", "")))
                .isEqualTo(DIRECT);
        assertThat(proxyFor(SECURE, Map.of("HTTPS_PROXY", "a", "NO_PROXY", "*", "no_proxy", "")))
                .isEqualTo("http://a:80");
    }

    @ParameterizedTest
    @CsvSource({
        "*, true",
        "s3.example.test, true",
        "Example.TEST, true",
        ".example.test, true",
        ".s3.example.test, true",
        "'localhost, example.test ,', true",
        "example.test:9000, true",
        "example.test:443, false",
        "ample.test, false",
        "s3.example, false",
        "*.example.test, false",
        "',', false"
    })
    void noProxy_excludesAHostAndItsSubdomains(String list, boolean isDirect) throws IOException {
        assertThat(proxyFor(SECURE, Map.of("HTTPS_PROXY", "a", "NO_PROXY", list)))
                .isEqualTo(isDirect ? DIRECT : "http://a:80");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "socks5://u:secret@a",
                "http://u:secret word@a",
                "u:secret@b@a:1",
                "u:secret@a:x"
            })
    void invalidProxy_isRejectedWithoutItsPassword(String value) {
        assertThatThrownBy(() -> proxyFor(SECURE, Map.of("https_proxy", value)))
                .hasMessageStartingWith("https_proxy must be like")
                .hasMessageNotContaining("secret")
                .hasNoCause();
    }
}
