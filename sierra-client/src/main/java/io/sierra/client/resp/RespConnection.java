package io.sierra.client.resp;

import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/** A blocking connection to a server. For one thread at a time, except {@link #close}. */
public final class RespConnection implements Closeable {
    private static final int BUFFER_BYTES = 1 << 16;

    /** Longest head: type, length and two line ends. */
    private static final int HEAD_BYTES = 15;

    /** The socket beneath TLS, if there is any: closing it never blocks. */
    private final Socket socket;

    private final OutputStream out;
    private final RespReader reader;

    /**
     * Wraps a connection on which nothing has been sent yet.
     *
     * @param socket a connected one
     * @param secured TLS over {@code socket}, or the same socket
     */
    public RespConnection(Socket socket, Socket secured) throws IOException {
        this.socket = socket;
        this.out = new BufferedOutputStream(secured.getOutputStream(), BUFFER_BYTES);
        this.reader = new RespReader(secured.getInputStream());
    }

    /**
     * Sends one command and waits for its reply.
     *
     * @param words strings, byte arrays or objects whose text is sent
     */
    public RespValue call(Object... words) throws IOException {
        write(List.of(words));
        flush();
        return reader.read();
    }

    /**
     * Adds a command to the output.
     *
     * @param words strings, byte arrays or objects whose text is sent
     */
    public void write(List<?> words) throws IOException {
        out.write(encode(words));
    }

    /** Adds commands to the output that {@link #encode} has encoded. */
    public void write(byte[] commands, int length) throws IOException {
        write(commands, /* start= */ 0, length);
    }

    /** Adds a part of such commands to the output. */
    public void write(byte[] commands, int start, int length) throws IOException {
        out.write(commands, start, length);
    }

    /** Sends the output. */
    public void flush() throws IOException {
        out.flush();
    }

    /** Reader of the server's replies. */
    public RespReader reader() {
        return reader;
    }

    /**
     * Encodes a command.
     *
     * @param words strings, byte arrays or objects whose text is sent
     */
    public static byte[] encode(List<?> words) {
        byte[][] contents = new byte[words.size()][];
        int length = HEAD_BYTES;
        for (int i = 0; i < contents.length; i++) {
            Object word = words.get(i);
            contents[i] =
                    word instanceof byte[] bytes
                            ? bytes
                            : word.toString().getBytes(StandardCharsets.UTF_8);
            length += HEAD_BYTES + contents[i].length;
        }
        byte[] command = new byte[length];
        int end = head('*', contents.length, command, 0);
        for (byte[] content : contents) {
            end = head('$', content.length, command, end);
            System.arraycopy(content, 0, command, end, content.length);
            end = lineEnd(command, end + content.length);
        }
        return end == length ? command : Arrays.copyOf(command, end);
    }

    /** Writes a type and a length, and returns the offset after them. */
    private static int head(char type, int value, byte[] target, int start) {
        target[start] = (byte) type;
        int digits = 1;
        for (int rest = value; rest >= 10; rest /= 10) {
            digits++;
        }
        int rest = value;
        for (int i = start + digits; i > start; i--) {
            target[i] = (byte) ('0' + rest % 10);
            rest /= 10;
        }
        return lineEnd(target, start + 1 + digits);
    }

    private static int lineEnd(byte[] target, int start) {
        target[start] = '\r';
        target[start + 1] = '\n';
        return start + 2;
    }

    @Override
    public void close() {
        try {
            socket.close();
        } catch (IOException e) {
            // No data depends on this connection beyond its replies.
        }
    }
}
