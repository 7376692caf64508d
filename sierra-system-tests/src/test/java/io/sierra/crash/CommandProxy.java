package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.requireWithin;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A load balancer that uses the first reachable server, and can edit commands and lose replies. */
final class CommandProxy implements AutoCloseable {
    private static final int BUFFER_BYTES = 1 << 14;

    private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    private final List<InetSocketAddress> servers;
    private final Queue<Socket> clients = new ConcurrentLinkedQueue<>();
    private final Queue<String> commands = new ConcurrentLinkedQueue<>();
    private final Queue<String> pollErrors = new ConcurrentLinkedQueue<>();
    private volatile Map<List<String>, String> redirects = Map.of();
    private volatile String silentFrom = "";
    private final Set<Socket> silent = ConcurrentHashMap.newKeySet();

    CommandProxy(List<InetSocketAddress> servers) throws IOException {
        this.servers = servers;
        Thread.ofVirtual().start(this::accept);
    }

    String address() {
        return NodeLocation.text((InetSocketAddress) listener.getLocalSocketAddress());
    }

    /** Replaces the stream of the given pairs of a command and a stream. */
    void redirect(Map<List<String>, String> streams) {
        redirects = streams;
    }

    /** Answers the next EFEED with an error instead of forwarding the command. */
    void failNextPoll(String error) {
        pollErrors.add(error);
    }

    /** Drops all further replies on each connection that sends this command. */
    void loseRepliesFrom(String command) {
        silentFrom = command;
    }

    /** Closes all connections, and stops dropping replies. */
    void recover() throws IOException {
        silentFrom = "";
        for (Socket client : List.copyOf(clients)) {
            client.close();
        }
    }

    /** Counts a command. A poll that leaves its group counts as LEAVE. */
    long count(String command) {
        return commands.stream().filter(command::equalsIgnoreCase).count();
    }

    void await(String command, long times) throws InterruptedException {
        requireWithin(
                DriverJob.WAIT_SECONDS,
                () -> count(command) >= times,
                () -> "too few " + command + " in " + commands);
    }

    private void accept() {
        try {
            while (true) {
                Socket client = listener.accept();
                clients.add(client);
                Thread.ofVirtual().start(() -> copyCommands(client));
            }
        } catch (IOException _) {
            // The proxy is closed.
        }
    }

    private Socket connect() throws IOException {
        for (InetSocketAddress server : servers) {
            try {
                return new Socket(server.getAddress(), server.getPort());
            } catch (IOException _) {
                // The server is down.
            }
        }
        throw new IOException("all servers are down");
    }

    private void copyCommands(Socket client) {
        try (client;
                Socket server = connect()) {
            client.setTcpNoDelay(true);
            server.setTcpNoDelay(true);
            Thread.ofVirtual().start(() -> copyReplies(server, client));
            RespReader reader = new RespReader(new BufferedInputStream(client.getInputStream()));
            while (reader.read() instanceof RespValue.Array(var elements)) {
                List<String> words =
                        elements.stream()
                                .map(word ->
                                        new String(((RespValue.Text) word).bytes(), ISO_8859_1))
                                .toList();
                if (words.getFirst().equalsIgnoreCase(silentFrom)) {
                    silent.add(client);
                }
                String error = words.getFirst().equals("EFEED") ? pollErrors.poll() : null;
                if (error == null) {
                    server.getOutputStream().write(encode(words));
                } else {
                    client.getOutputStream().write(("-" + error + "\r\n").getBytes(ISO_8859_1));
                }
                commands.add(words.contains("LEAVE") ? "LEAVE" : words.getFirst());
            }
        } catch (IOException _) {
            // One side has disconnected.
        }
    }

    private byte[] encode(List<String> words) {
        StringBuilder request = new StringBuilder("*" + words.size() + "\r\n");
        for (String word : words) {
            String sent = redirects.getOrDefault(List.of(words.getFirst(), word), word);
            request.append('$').append(sent.length()).append("\r\n").append(sent).append("\r\n");
        }
        return request.toString().getBytes(ISO_8859_1);
    }

    private void copyReplies(Socket server, Socket client) {
        byte[] buffer = new byte[BUFFER_BYTES];
        try (client) {
            for (int length; (length = server.getInputStream().read(buffer)) >= 0; ) {
                if (!silent.contains(client)) {
                    client.getOutputStream().write(buffer, 0, length);
                }
            }
        } catch (IOException _) {
            // One side has disconnected.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
        recover();
    }
}
