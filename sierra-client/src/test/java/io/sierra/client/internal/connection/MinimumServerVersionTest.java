package io.sierra.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.sierra.client.RefusedException;
import io.sierra.client.SierraClient;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;

/** Tests the check of the server's release in the handshake. */
final class MinimumServerVersionTest {
    private final List<String> received = new CopyOnWriteArrayList<>();

    private SierraClient connect(FakeNode node, String info) {
        return connect(node, info, "-ERR this server is not an active member of a cluster");
    }

    private SierraClient connect(FakeNode node, String info, String identity) {
        received.clear();
        node.serve(words -> {
            received.add(words.get(0));
            return switch (words.get(0)) {
                case "HELLO" -> "%1\r\n+num_partitions\r\n:1\r\n";
                case "INFO" -> info + "\r\n";
                case "EIDENTIFY" -> identity + "\r\n";
                default -> "+PONG\r\n";
            };
        });
        return SierraClient.builder().nodes(node.address.toString()).connect();
    }

    @Test
    void olderServer_isRejectedWithoutARetry() throws IOException {
        for (String version : List.of("0.10.0", "0.10.12-SNAPSHOT", "0.2.0")) {
            try (FakeNode node = new FakeNode()) {
                assertThatThrownBy(() -> connect(node, "+sierradb_version:" + version))
                        .isInstanceOf(RefusedException.class)
                        .hasMessageStartingWith(
                                "ERR the server runs SierraDB %s, which is too old: upgrade the"
                                        + " server to 0.11.0 or later",
                                version);
                assertThat(received).containsExactly("HELLO", "INFO");
            }
        }
    }

    @Test
    void olderServer_isRejected_ifTheUserMayNotRunInfo() throws IOException {
        try (FakeNode node = new FakeNode()) {
            assertThatThrownBy(
                            () -> connect(node, "-NOPERM no", "-ERR unknown command 'EIDENTIFY'"))
                    .isInstanceOf(RefusedException.class)
                    .hasMessageContaining("upgrade the server to 0.11.0 or later");
        }
    }

    @Test
    void newerOrUnknownRelease_isAccepted_andCheckedOnlyInTheHandshake() throws IOException {
        for (String info :
                List.of(
                        "+sierradb_version:0.11.0",
                        "+sierradb_version:0.11.0-SNAPSHOT",
                        "+sierradb_version:1.0.0-rc.1",
                        "+sierradb_version:dev",
                        "-NOPERM this user has no permissions to run the 'info' command")) {
            try (FakeNode node = new FakeNode();
                    SierraClient client = connect(node, info)) {
                assertThat(client.command("PING").join()).hasToString("PONG");
                received.clear();
                assertThat(client.command("PING").join()).hasToString("PONG");
                assertThat(received).containsExactly("PING");
            }
        }
    }
}
