package io.sierra.client.internal.connection;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;

/** A node that answers the commands of each connection in order, with replies from the test. */
final class FakeNode implements AutoCloseable {
    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    final NodeAddress address = NodeAddress.parse("127.0.0.1:" + listener.getLocalPort());

    private final List<Socket> accepted = new CopyOnWriteArrayList<>();

    FakeNode() throws IOException {}

    NodeConnector connector(boolean discovers) {
        return NodeConnector.of(
                /* tls= */ null,
                /* user= */ null,
                "",
                "",
                List.of(address),
                discovers,
                /* readsLocally= */ false,
                /* clusterId= */ null);
    }

    RetryingCommandSender dispatcher(NodeConnector connector, int partitions) {
        return new RetryingCommandSender(
                List.of(address), connector, Duration.ofMinutes(1), partitions);
    }

    /** Starts to accept connections. {@code replies} maps the words of a command to RESP text. */
    void serve(Function<List<String>, String> replies) {
        new Thread(() -> serveConnection(replies)).start();
    }

    private void serveConnection(Function<List<String>, String> replies) {
        try (Socket socket = listener.accept();
                RespConnection connection = new RespConnection(socket, socket)) {
            accepted.add(socket);
            serve(replies);
            while (connection.reader().read() instanceof RespValue.Array command) {
                List<String> words = command.elements().stream().map(Object::toString).toList();
                socket.getOutputStream().write(replies.apply(words).getBytes(UTF_8));
            }
        } catch (IOException e) {
            // The client or the test has finished.
        }
    }

    /** Closes the open connections. */
    void cut() throws IOException {
        for (Socket socket : accepted) {
            socket.close();
        }
    }

    long openConnections() {
        return accepted.stream().filter(socket -> !socket.isClosed()).count();
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
