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
import org.junit.jupiter.api.Timeout;

/** Tests that appends keep their order when they bypass a blocked connection. */
@Timeout(120)
final class NodeSessionTest {
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final CompletableFuture<Void> election = new CompletableFuture<>();
    private final List<String> executed = new CopyOnWriteArrayList<>();

    /** Serves one connection in order. An append named "slow" waits for the election. */
    private void accept(ServerSocket listener) {
        try {
            Socket socket = listener.accept();
            threads.execute(() -> accept(listener));
            try (RespConnection connection = new RespConnection(socket, socket)) {
                while (true) {
                    String name =
                            ((RespValue.Array) connection.reader().read())
                                    .elements()
                                    .get(0)
                                    .toString();
                    if (name.equals("slow")) {
                        election.join();
                    }
                    executed.add(name);
                    String reply =
                            name.equals("HELLO") ? "%1\r\n+num_partitions\r\n:2\r\n" : ":0\r\n";
                    socket.getOutputStream().write(reply.getBytes(UTF_8));
                }
            }
        } catch (IOException e) {
            // The client or the test has finished.
        }
    }

    private static CompletableFuture<RespValue> append(
            RetryingDispatcher dispatcher, String name, int keyHash) {
        return dispatcher.start(
                new RemoteCall<>(RespConnection.encode(List.of(name)), keyHash, RespReader::read));
    }

    @Test
    void bypass_neverLetsAnAppendOvertakeItsStream() throws IOException {
        try (ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            threads.execute(() -> accept(listener));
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
            try (RetryingDispatcher dispatcher =
                    new RetryingDispatcher(
                            nodes,
                            connector,
                            ClientFixtures.EXCEPTIONS,
                            Duration.ofMinutes(1),
                            2)) {
                CompletableFuture<RespValue> slow = append(dispatcher, "slow", 0);
                CompletableFuture<RespValue> samePartition = append(dispatcher, "neighbor", 2);
                append(dispatcher, "other", 1).join();
                CompletableFuture<RespValue> sameStream = append(dispatcher, "next", 0);
                append(dispatcher, "last", 1).join();
                election.complete(null);
                CompletableFuture.allOf(slow, samePartition, sameStream).join();
                assertThat(executed.stream().distinct())
                        .containsSubsequence("other", "last", "slow", "next");
            }
        } finally {
            election.complete(null);
            threads.shutdownNow();
        }
    }
}
