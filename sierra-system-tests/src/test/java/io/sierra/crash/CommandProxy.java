package io.sierra.crash;

import static io.sierra.crash.InvariantViolation.requireWithin;
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import io.sierra.testing.TcpProxy;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A load balancer that uses the first reachable server, and can fail polls and lose replies. */
final class CommandProxy extends TcpProxy {
    private final Queue<String> commands = new ConcurrentLinkedQueue<>();
    private final Queue<String> pollErrors = new ConcurrentLinkedQueue<>();

    private volatile String silentFrom = "";

    CommandProxy(List<InetSocketAddress> servers) throws IOException {
        super(servers);
        start();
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
    void recover() {
        silentFrom = "";
        cut();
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

    @Override
    protected void relay(Socket client, Socket server) throws IOException {
        startCopyingReplies(client, server);
        RespReader reader = new RespReader(client.getInputStream());
        while (reader.read() instanceof RespValue.Array(var elements)) {
            List<String> words =
                    elements.stream()
                            .map(word -> new String(((RespValue.Text) word).bytes(), ISO_8859_1))
                            .toList();
            if (words.getFirst().equalsIgnoreCase(silentFrom)) {
                dropRepliesTo(client);
            }
            String error = words.getFirst().equals("EFEED") ? pollErrors.poll() : null;
            if (error == null) {
                server.getOutputStream().write(encode(words));
            } else {
                client.getOutputStream().write(("-" + error + "\r\n").getBytes(ISO_8859_1));
            }
            commands.add(words.contains("LEAVE") ? "LEAVE" : words.getFirst());
        }
    }

    private static byte[] encode(List<String> words) {
        return RespConnection.encode(
                words.stream().map(word -> word.getBytes(ISO_8859_1)).toList());
    }
}
