package io.sierra.client.internal.connection;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.sierra.client.ClientFixtures;
import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

final class PipelinedConnectionTest {
    private final List<String> received = new CopyOnWriteArrayList<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    private void accept(ServerSocket listener) {
        try {
            Socket socket = listener.accept();
            threads.execute(() -> accept(listener));
            try (RespConnection connection = new RespConnection(socket, socket)) {
                while (true) {
                    List<RespValue> words =
                            ((RespValue.Array) connection.reader().read()).elements();
                    String command = words.get(0) + " " + words.get(1);
                    received.add(command);
                    socket.getOutputStream().write(replyTo(command).getBytes(UTF_8));
                }
            }
        } catch (IOException e) {
            // The client or the test has finished.
        }
    }

    /** Replies as a node whose partition 0 has no quorum. */
    private static String replyTo(String command) {
        return switch (command) {
            case "HELLO 3" -> "%2\r\n+num_partitions\r\n:2\r\n+node\r\n:0\r\n";
            case "EPSEQ 0" -> "-TRYAGAIN no quorum\r\n";
            default -> ":0\r\n";
        };
    }

    private static RemoteCall<RespValue> scan(int partition) {
        return RemoteCall.read(List.of("EPSCAN", partition), partition, RespReader::read);
    }

    @Test
    void failedBarrier_holdsBackOnlyTheReadsOfItsPartition() throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            List<NodeAddress> nodes =
                    List.of(NodeAddress.parse("127.0.0.1:" + listener.getLocalPort()));
            NodeConnector connector =
                    NodeConnector.of(
                            /* tls= */ null,
                            /* user= */ null,
                            "",
                            "",
                            nodes,
                            /* discovers= */ false);
            connector
                    .barriers()
                    .of(1, "other", 2)
                    .onReply(RemoteCall.raw(List.of("XADD"), RemoteCall.UNKNOWN));
            try (RetryingDispatcher dispatcher =
                    new RetryingDispatcher(
                            nodes,
                            connector,
                            ClientFixtures.EXCEPTIONS,
                            Duration.ofMinutes(1),
                            2)) {
                List<CompletableFuture<RespValue>> blocked =
                        List.of(dispatcher.start(scan(0)), dispatcher.start(scan(0)));
                CompletableFuture<RespValue> healthy = dispatcher.start(scan(1));
                threads.execute(() -> accept(listener)); // all three calls await the handshake
                assertThat(healthy.join()).isEqualTo(new RespValue.Int(0));
                assertThat(blocked).noneMatch(CompletableFuture::isDone);
                assertThat(received).contains("EPSEQ 0", "EPSEQ 1").doesNotContain("EPSCAN 0");
            }
        } finally {
            threads.shutdownNow();
        }
    }
}
