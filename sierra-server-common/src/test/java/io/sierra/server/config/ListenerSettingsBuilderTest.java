package io.sierra.server.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.server.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ListenerSettingsBuilderTest {
    private static final HostAndPort CLIENTS = new HostAndPort("0.0.0.0", 9090);
    private static final HostAndPort TLS = new HostAndPort("0.0.0.0", 9443);

    @TempDir Path root;
    private TestHost host;

    @BeforeEach
    void newHost() throws IOException {
        host = new TestHost(root);
    }

    @ParameterizedTest
    @CsvSource({
        "0.0.0.0:9090, 127.0.0.1:19090",
        "10.0.0.1:55535, 127.0.0.1:65535",
        "[::1]:55536, 127.0.0.1:45536",
        "127.0.0.1:0,"
    })
    void adminPort_isDerivedFromClientPortByDefault(String clients, @Nullable String admin)
            throws Exception {
        host.flags.put("network.client_address", clients);

        assertThat(host.settings().admin())
                .isEqualTo(
                        new Settings.Admin(
                                admin == null ? null : HostAndPort.parse(admin),
                                /* isChosen= */ false,
                                Set.of()));
    }

    @Test
    void adminAddress_canBeSetOrDisabled() throws Exception {
        host.flags.put("network.admin_address", "0.0.0.0:1");
        assertThat(host.settings().admin())
                .isEqualTo(new Settings.Admin(new HostAndPort("0.0.0.0", 1), true, Set.of()));
        host.flags.put("network.admin_names", "DB1.example.com");
        assertThat(host.settings().admin().names()).containsExactly("db1.example.com");
        host.flags.remove("network.admin_names");
        host.flags.put("network.admin_address", "off");
        assertThat(host.settings().admin()).isEqualTo(new Settings.Admin(null, true, Set.of()));
    }

    @Test
    void tlsListener_worksWithOrWithoutPlainListener() throws Exception {
        assertThat(host.settings().tls()).isNull();
        host.flags.put("network.tls_address", "0.0.0.0:9443");
        host.flags.put("tls.certificate", "a.crt");
        host.flags.put("tls.key", "/b.key");
        Path certificate = host.working.resolve("a.crt");
        Path key = Path.of("/b.key");
        host.flags.put("network.client_address", CLIENTS.toString());

        assertThat(host.settings().network().clientAddress()).isEqualTo(CLIENTS);
        assertThat(host.settings().tls())
                .isEqualTo(
                        new Settings.Tls(TLS, false, new TlsFiles(certificate, key, null, null)));

        host.flags.put("network.client_address", "off");
        assertThat(host.settings().network().clientAddress()).isEqualTo(TLS);
        assertThat(host.settings().tls())
                .isEqualTo(new Settings.Tls(TLS, true, new TlsFiles(certificate, key, null, null)));
    }

    @Test
    void conflictingListenerSettings_areRejected() {
        host.flags.put("network.client_address", "off");
        assertThat(host.failure())
                .contains(
                        "no client listener is enabled: set network.client_address or"
                                + " network.tls_address");

        host.flags.put("network.client_address", "0.0.0.0:9443");
        host.flags.put("network.tls_address", "0.0.0.0:9443");
        assertThat(host.failure())
                .contains(
                        "must differ from network.client_address; to accept only TLS, set"
                                + " network.client_address to \"off\"",
                        "must be set to a certificate file when network.tls_address is set");
    }

    @Test
    void defaultPlaintextAddress_isLocalWithTls_alsoWithTheExampleFile() throws Exception {
        assertThat(host.settings().network().clientAddress()).isEqualTo(CLIENTS);
        host.flags.put("network.tls_address", "0.0.0.0:9443");
        host.flags.put("tls.certificate", "a.crt");
        assertThat(host.settings().network().clientAddress()).hasToString("127.0.0.1:9090");

        host.configFile = Path.of("../config/sierra.toml").toAbsolutePath();
        assertThat(host.settings().network().clientAddress()).hasToString("127.0.0.1:9090");

        host.flags.put("network.tls_address", "0.0.0.0:9090");
        assertThat(host.failure()).contains("must differ from network.client_address");
    }

    @ParameterizedTest
    @CsvSource({"tls.certificate", "tls.key", "tls.password_file", "tls.client_authorities"})
    void tlsFileWithoutTlsAddress_isRejected(String key) {
        host.flags.put(key, "file");

        assertThat(host.failure()).contains(key + " = file", "requires network.tls_address");
    }
}
