package io.sierra.tools.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.server.cli.CommandLineResult;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code cluster remove} against a fake node that reports three nodes until the removal. */
final class RemoveCommandTest {
    @TempDir Path home;
    private int nodeCount = 3;

    @Test
    void fewerNodesThanReplicasRemain_warns() throws IOException {
        assertThat(remove(/* remainingNodes= */ 2)).contains("keeps only 2 of its 3 replicas");
    }

    @Test
    void resizeTakesEffectJustBeforeTheRemoval_doesNotWarn() throws IOException {
        assertThat(remove(/* remainingNodes= */ 3))
                .startsWith("removing node 1")
                .doesNotContain("warning");
    }

    private String remove(int remainingNodes) throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress())) {
            Thread.ofVirtual().start(() -> serve(listener, remainingNodes));
            String address = "127.0.0.1:" + listener.getLocalPort();
            CommandLineResult result =
                    CommandLineResult.of(home, "cluster", "remove", "1", "--address", address);
            assertThat(result.exitCode()).as(result.err()).isZero();
            return result.out();
        }
    }

    private void serve(ServerSocket listener, int remainingNodes) {
        while (!listener.isClosed()) {
            try (Socket socket = listener.accept()) {
                RespReader reader = new RespReader(socket.getInputStream());
                while (reader.read() instanceof RespValue.Array(List<RespValue> words)) {
                    String reply = replyTo(words.getFirst().toString(), remainingNodes);
                    socket.getOutputStream().write(reply.getBytes(UTF_8));
                }
            } catch (IOException _) {
                // The command has disconnected, or the test has ended.
            }
        }
    }

    private String replyTo(String command, int remainingNodes) {
        return switch (command) {
            case "HELLO" -> "%1\r\n+num_partitions\r\n:8\r\n";
            case "INFO" -> {
                String status =
                        """
                        cluster_enabled:1
                        cluster_this_node:0
                        cluster_size:%1$d
                        cluster_replication_factor:%1$d
                        cluster_waits_for:
                        """
                                .formatted(nodeCount);
                yield "$" + status.length() + "\r\n" + status + "\r\n";
            }
            case "ERESIZE" -> {
                nodeCount = remainingNodes;
                yield "+OK\r\n";
            }
            default -> "-ERR unknown command\r\n";
        };
    }
}
