package io.sierra.crash;

import io.sierra.client.resp.RespReader;
import io.sierra.client.resp.RespValue;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * A pipelined RESP connection. Each reply goes to its handler as it arrives, so replies received
 * before a server crash are not lost. Not thread-safe, except for {@link #close}.
 */
final class RespConnection implements AutoCloseable {
    private static final int TIMEOUT_MILLIS = 60_000;
    private static final int BUFFER_BYTES = 1 << 16;

    interface ReplyHandler {
        void onReply(RespValue reply) throws IOException;
    }

    private final Socket socket;
    private final OutputStream out;
    private final RespReader reader;
    private final Deque<ReplyHandler> handlers = new ArrayDeque<>();

    RespConnection(InetSocketAddress server) throws IOException {
        this(server, TIMEOUT_MILLIS);
    }

    /** Connects and sends HELLO 3. The timeout applies to each reply. */
    RespConnection(InetSocketAddress server, int timeoutMillis) throws IOException {
        socket = new Socket();
        try {
            socket.connect(server, timeoutMillis);
            socket.setTcpNoDelay(true);
            socket.setSoTimeout(timeoutMillis);
            out = new BufferedOutputStream(socket.getOutputStream(), BUFFER_BYTES);
            reader = new RespReader(new BufferedInputStream(socket.getInputStream(), BUFFER_BYTES));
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
        write(words);
    }

    /** Flushes buffered commands and passes every outstanding reply to its handler. */
    void awaitReplies() throws IOException {
        out.flush();
        while (!handlers.isEmpty()) {
            RespValue reply = reader.read();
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
        write(words);
        out.flush();
    }

    /** Reads the next reply or push. */
    RespValue next() throws IOException {
        return reader.read();
    }

    private void write(Object... words) throws IOException {
        ascii("*" + words.length + "\r\n");
        for (Object word : words) {
            byte[] bytes =
                    word instanceof byte[] given
                            ? given
                            : word.toString().getBytes(StandardCharsets.UTF_8);
            ascii("$" + bytes.length + "\r\n");
            out.write(bytes);
            ascii("\r\n");
        }
    }

    private void ascii(String text) throws IOException {
        out.write(text.getBytes(StandardCharsets.US_ASCII));
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException _) {
            // Harmless: unanswered commands already count as having an unknown outcome.
        }
    }
}
