package io.sierra.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.SierraClient;
import io.sierra.testing.SystemTest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.jks.JksSslStoreBundle;
import org.springframework.boot.ssl.jks.JksSslStoreDetails;

class ConnectionTest extends AbstractStarterTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    @ParameterizedTest
    @CsvSource({"'', 15", "sierra.timeout=2, 2"})
    void timeout_isBoundInSeconds(String properties, long seconds) {
        application
                .withPropertyValues(properties)
                .run(context -> {
                    SierraProperties bound = context.getBean(SierraProperties.class);
                    assertThat(bound.timeout()).hasSeconds(seconds);
                });
    }

    @Test
    void unavailableStore_failsStartupOnlyIfNotLazy() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 50, LOOPBACK)) {
            var unavailable =
                    application.withPropertyValues(
                            "sierra.nodes=127.0.0.1:" + silent.getLocalPort(),
                            "sierra.timeout=100ms");
            unavailable.run(context ->
                    assertThat(context.getBean(SierraHealthIndicator.class).health().getStatus())
                            .isEqualTo(Status.DOWN));
            unavailable
                    .withPropertyValues("sierra.lazy=false")
                    .run(context ->
                            assertThat(context)
                                    .getFailure()
                                    .hasMessageContaining("no node is reachable"));
        }
    }

    @Test
    @SystemTest
    void sslBundle_connectsByTls(@TempDir Path folder) throws Exception {
        String keys = folder.resolve("keys.p12").toString();
        String keytool = Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
        List<String> command =
                List.of(
                        keytool,
                        "-genkeypair",
                        "-keyalg",
                        "EC",
                        "-dname",
                        "CN=db",
                        "-ext",
                        "san=ip:127.0.0.1",
                        "-keystore",
                        keys,
                        "-storepass",
                        "secret");
        assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
        SslBundle ofServer =
                SslBundle.of(
                        new JksSslStoreBundle(
                                JksSslStoreDetails.forLocation(keys).withPassword("secret"), null));
        try (ServerSocket listener =
                ofServer.createSslContext()
                        .getServerSocketFactory()
                        .createServerSocket(0, 50, LOOPBACK)) {
            Thread.startVirtualThread(() -> forward(listener));
            application
                    .withConfiguration(AutoConfigurations.of(SslAutoConfiguration.class))
                    .withPropertyValues(
                            "sierra.nodes=127.0.0.1:" + listener.getLocalPort(),
                            "sierra.ssl-bundle=store",
                            "spring.ssl.bundle.jks.store.truststore.location=" + keys,
                            "spring.ssl.bundle.jks.store.truststore.password=secret")
                    .run(context ->
                            assertThat(context.getBean(SierraClient.class).partitions())
                                    .isEqualTo(client.partitions()));
        }
    }

    private void forward(ServerSocket listener) {
        try {
            while (true) {
                Socket secured = listener.accept();
                Socket plain =
                        new Socket(LOOPBACK, Integer.parseInt(node.address().split(":", -1)[1]));
                Thread.startVirtualThread(() -> copy(secured, plain));
                Thread.startVirtualThread(() -> copy(plain, secured));
            }
        } catch (IOException _) {
            // The test has ended.
        }
    }

    private static void copy(Socket from, Socket to) {
        try (to) {
            from.getInputStream().transferTo(to.getOutputStream());
        } catch (IOException _) {
            // One side has closed.
        }
    }
}
