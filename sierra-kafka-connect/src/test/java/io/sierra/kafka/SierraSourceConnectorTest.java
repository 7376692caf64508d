package io.sierra.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.SierraClient;
import io.sierra.server.testing.RealServer;
import io.sierra.testing.IntegrationTest;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.config.ConfigValue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@IntegrationTest
final class SierraSourceConnectorTest {
    private final SierraSourceConnector connector = new SierraSourceConnector();

    @ParameterizedTest
    @CsvSource({
        "topic,a b",
        "topic,",
        "deletions.topic,events",
        "sierra.addresses,''",
        "sierra.addresses,127.0.0.1:x",
        "sierra.addresses,redis://user:secret@127.0.0.1:1",
        "sierra.stream.prefixes,'a-,'",
        "sierra.pasword,secret",
        "errors.tolerance,ALL",
        "transaction.boundary,interval",
        "stream.prefixes,a-",
        "sierra.tls.enabled,maybe",
        "sierra.tls.ca.location,missing.pem",
        "sierra.tls.keystore.location,missing.p12",
        "value.converter,org.apache.kafka.connect.storage.StringConverter",
        "value.converter,String",
        "value.converter,Json",
        "value.converter,",
        "exactly.once.support,",
        "sierra.excluded.event.names,'A,'",
        "sierra.filter.version,-1",
        "sierra.allow.expired.until,yesterday",
        "max.record.bytes,-1"
    })
    void validation_namesTheWrongSetting(String name, @Nullable String value) {
        Map<String, String> settings = settingsFor("127.0.0.1:1");
        settings.put("sierra.tls.enabled", "true");
        settings.remove(name);
        if (value != null) {
            settings.put(name, value);
        }

        Map<String, String> errors = errorsOf(settings);

        assertThat(errors).containsOnlyKeys(name);
        assertThat(errors.get(name)).contains(name).doesNotContain("secret");
    }

    @Test
    void validation_namesBothMissingConnectSettings() {
        assertThat(errorsOf(Map.of("topic", "events", "sierra.addresses", "127.0.0.1:1")))
                .containsOnlyKeys("value.converter", "exactly.once.support");
    }

    @Test
    void validation_checksLoginPermissionsAndFilterWithTheStore() throws IOException {
        try (RealServer server = new RealServer();
                FakeWorker worker = new FakeWorker(server);
                SierraClient admin =
                        SierraClient.builder()
                                .nodes("127.0.0.1:" + server.address().getPort())
                                .connect()) {
            var _ =
                    admin.command(
                                    "ACL",
                                    "SETUSER",
                                    "kafka",
                                    "on",
                                    ">secret",
                                    "%R~order-*",
                                    "+@read",
                                    "+@connection")
                            .join();
            Map<String, String> settings = worker.settings;
            settings.put("sierra.username", "kafka");
            settings.put("sierra.password", "secret");
            assertThat(errorsOf(settings)).containsOnlyKeys("sierra.username");

            settings.put("deletions.topic", "deletions");
            assertThat(errorsOf(settings)).containsOnlyKeys("sierra.username");

            settings.put("sierra.stream.prefixes", "order-");
            assertThat(errorsOf(settings)).isEmpty();

            settings.put("sierra.stream.prefixes", "order-".repeat(100));
            assertThat(errorsOf(settings)).containsOnlyKeys("sierra.stream.prefixes");

            settings.put("sierra.password", "wrong secret");
            Map<String, String> errors = errorsOf(settings);
            assertThat(errors).containsOnlyKeys("sierra.password");
            assertThat(errors.toString()).doesNotContain("secret");
        }
    }

    @Test
    void validation_rejectsAnOlderServer() throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            Thread.ofVirtual().start(() -> answerOneHandshake(listener, "0.10.0"));
            String address = "127.0.0.1:" + listener.getLocalPort();

            Map<String, String> errors = errorsOf(settingsFor(address));

            assertThat(errors.get("sierra.addresses"))
                    .endsWith(
                            "the server runs SierraDB 0.10.0, which is too old: upgrade the server"
                                    + " to 0.11.0 or later");
        }
    }

    private static void answerOneHandshake(ServerSocket listener, String version) {
        String replies = "%1\r\n+num_partitions\r\n:1\r\n+sierradb_version:" + version + "\r\n";
        try (Socket socket = listener.accept()) {
            socket.getOutputStream().write(replies.getBytes(UTF_8));
            socket.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void alterOffsets_rejectsAnIncompleteOffset() {
        Map<String, ?> partition = Map.of("partition", 3);
        Map<String, ?> complete =
                Map.of("next_sequence", 1, "event_hash", 0, "partition_count", 32);
        Map<String, ?> incomplete = Map.of("next_sequence", 1);

        assertThat(connector.alterOffsets(Map.of(), Map.of(partition, complete))).isTrue();
        assertThatThrownBy(() -> connector.alterOffsets(Map.of(), Map.of(partition, incomplete)))
                .hasMessageContaining("event_hash");
    }

    @Test
    void manual_listsEverySetting() throws IOException {
        assertThat(Files.readString(Path.of("../docs/reference/kafka.md")))
                .contains(
                        connector.config().names().stream().map(name -> "`" + name + "`").toList());
    }

    private static Map<String, String> settingsFor(String address) {
        Map<String, String> settings = new HashMap<>();
        settings.put("topic", "events");
        settings.put("sierra.addresses", address);
        settings.put("value.converter", "ByteArrayConverter");
        settings.put("exactly.once.support", "requested");
        return settings;
    }

    private Map<String, String> errorsOf(Map<String, String> settings) {
        Map<String, String> errors = new HashMap<>();
        for (ConfigValue value : connector.validate(settings).configValues()) {
            value.errorMessages().forEach(message -> errors.put(value.name(), message));
        }
        return errors;
    }
}
