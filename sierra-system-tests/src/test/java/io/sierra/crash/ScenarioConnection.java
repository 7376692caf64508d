package io.sierra.crash;

import io.sierra.client.resp.RespConnection;
import io.sierra.client.resp.RespValue;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/**
 * A pipelined RESP connection. Each reply goes to its handler as it arrives, so replies received
 * before a server crash are not lost. Not thread-safe, except for {@link #close}.
 */
final class ScenarioConnection implements AutoCloseable {
    private static final int TIMEOUT_MILLIS = 60_000;

    interface ReplyHandler {
        void onReply(RespValue reply) throws IOException;
    }

    private final RespConnection connection;
    private final Deque<ReplyHandler> handlers = new ArrayDeque<>();

    ScenarioConnection(InetSocketAddress server) throws IOException {
        this(server, TIMEOUT_MILLIS);
    }

    /** Connects and sends HELLO 3. The timeout applies to each reply. */
    ScenarioConnection(InetSocketAddress server, int timeoutMillis) throws IOException {
        Socket socket = new Socket();
        try {
            socket.connect(server, timeoutMillis);
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(timeoutMillis);
            connection = new RespConnection(socket, /* secured= */ socket);
            var _ = call("HELLO", "3").asDictionary();
        } catch (IOException | RuntimeException e) {
            socket.close();
            throw e;
        }
    }

    /**
     * Buffers a command, which {@link #awaitReplies} sends.
     *
     * @param words byte arrays, or objects that are sent as their {@code toString()}
     */
    void send(ReplyHandler handler, Object... words) throws IOException {
        handlers.addLast(handler);
        connection.write(List.of(words));
    }

    /** Flushes buffered commands and passes every outstanding reply to its handler. */
    void awaitReplies() throws IOException {
        connection.flush();
        while (!handlers.isEmpty()) {
            RespValue reply = connection.reader().read();
            if (!(reply instanceof RespValue.Push)) {
                handlers.removeFirst().onReply(reply);
            }
        }
    }

    /** Sends one command and returns its reply. No other command may be in flight. */
    RespValue call(Object... words) throws IOException {
        RespValue[] reply = new RespValue[1];
        send(value -> reply[0] = value, words);
        awaitReplies();
        return reply[0];
    }

    /** Sends a command without waiting. Read the reply with {@link #next}. */
    void sendOnly(Object... words) throws IOException {
        connection.write(List.of(words));
        connection.flush();
    }

    /** Reads the next reply or push. */
    RespValue next() throws IOException {
        return connection.reader().read();
    }

    @Override
    public void close() {
        connection.close();
    }
}
