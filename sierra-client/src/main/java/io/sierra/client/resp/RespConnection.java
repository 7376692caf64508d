package io.sierra.client.resp;

import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** A blocking RESP connection to a server. Not thread-safe, except for {@link #close}. */
public final class RespConnection implements Closeable {
    private static final int BUFFER_BYTES = 1 << 16;

    /** The framing of a length: a type byte and a line ending. */
    private static final int HEAD_BYTES = 3;

    /** The plain socket, even with TLS, because closing it never blocks. */
    private final Socket socket;

    private final OutputStream out;
    private final RespReader reader;

    /**
     * Wraps a connection on which nothing has been sent yet.
     *
     * @param socket a connected socket
     * @param secured the TLS socket over {@code socket}, or {@code socket} itself without TLS
     */
    public RespConnection(Socket socket, Socket secured) throws IOException {
        this.socket = socket;
        this.out = new BufferedOutputStream(secured.getOutputStream(), BUFFER_BYTES);
        this.reader = new RespReader(secured.getInputStream());
    }

    /** Sends one command and waits for its reply. See {@link #encode} for the argument types. */
    public RespValue call(Object... words) throws IOException {
        write(List.of(words));
        flush();
        return reader.read();
    }

    /** Buffers a command until {@link #flush}. See {@link #encode} for the argument types. */
    public void write(List<?> words) throws IOException {
        out.write(encode(words));
    }

    /** Buffers the first {@code length} bytes of commands produced by {@link #encode}. */
    public void write(byte[] commands, int length) throws IOException {
        write(commands, /* start= */ 0, length);
    }

    /** Buffers a slice of commands produced by {@link #encode}. */
    public void write(byte[] commands, int start, int length) throws IOException {
        out.write(commands, start, length);
    }

    /** Sends the buffered commands. */
    public void flush() throws IOException {
        out.flush();
    }

    /** Returns the reader for the server's replies. */
    public RespReader reader() {
        return reader;
    }

    /**
     * Encodes a command as a RESP array.
     *
     * @param words byte arrays, or objects that are sent as their {@code toString()} in UTF-8
     */
    public static byte[] encode(List<?> words) {
        byte[][] contents = new byte[words.size()][];
        int length = HEAD_BYTES + digitsOf(contents.length);
        for (int i = 0; i < contents.length; i++) {
            Object word = words.get(i);
            contents[i] =
                    word instanceof byte[] bytes
                            ? bytes
                            : word.toString().getBytes(StandardCharsets.UTF_8);
            length += HEAD_BYTES + digitsOf(contents[i].length) + contents[i].length + 2;
        }
        byte[] command = new byte[length];
        int end = head('*', contents.length, command, 0);
        for (byte[] content : contents) {
            end = head('$', content.length, command, end);
            System.arraycopy(content, 0, command, end, content.length);
            end = lineEnd(command, end + content.length);
        }
        return command;
    }

    private static int digitsOf(int value) {
        int digits = 1;
        for (int rest = value; rest >= 10; rest /= 10) {
            digits++;
        }
        return digits;
    }

    /** Writes a type and a length, and returns the offset after them. */
    private static int head(char type, int value, byte[] target, int start) {
        target[start] = (byte) type;
        int digits = digitsOf(value);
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
            // Nothing can be lost: every write is confirmed by its reply.
        }
    }
}
