package io.sierra.server.testing;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;

/** A RESP client that exposes raw frames, as strings with one character per byte. */
public final class RespClient implements AutoCloseable {
    /** Socket timeout of clients in tests. The server itself may wait ten seconds for a leader. */
    public static final int TIMEOUT_MILLIS = 40_000;

    private final Socket socket;
    private final Input in;

    public RespClient(InetSocketAddress server) throws IOException {
        this(server, 1 << 16);
    }

    public RespClient(InetSocketAddress server, int receiveBufferBytes) throws IOException {
        this(connect(server, receiveBufferBytes));
    }

    /** Wraps a connected socket. */
    public RespClient(Socket socket) throws IOException {
        this.socket = socket;
        socket.setSoTimeout(TIMEOUT_MILLIS);
        in = new Input(socket.getInputStream());
    }

    private static Socket connect(InetSocketAddress server, int receiveBufferBytes)
            throws IOException {
        Socket socket = new Socket();
        socket.setReceiveBufferSize(receiveBufferBytes);
        socket.setTcpNoDelay(true);
        socket.connect(server);
        return socket;
    }

    /** Encodes a request as a RESP array of bulk strings. */
    public static String request(String... arguments) {
        StringBuilder request = new StringBuilder("*" + arguments.length + "\r\n");
        for (String argument : arguments) {
            request.append('$').append(argument.length()).append("\r\n");
            request.append(argument).append("\r\n");
        }
        return request.toString();
    }

    public void send(String... arguments) throws IOException {
        sendRaw(request(arguments));
    }

    public void sendRaw(String bytes) throws IOException {
        socket.getOutputStream().write(bytes.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Half-closes the connection, so that the server sees EOF. */
    public void endOutput() throws IOException {
        socket.shutdownOutput();
    }

    public String call(String... arguments) throws IOException {
        send(arguments);
        return readFrame();
    }

    /** Like {@link #call}, but encodes the arguments and decodes the reply as UTF-8. */
    public String callWithText(String... words) throws IOException {
        String[] arguments = words.clone();
        for (int i = 0; i < arguments.length; i++) {
            byte[] utf8 = arguments[i].getBytes(StandardCharsets.UTF_8);
            arguments[i] = new String(utf8, StandardCharsets.ISO_8859_1);
        }
        return textOf(call(arguments));
    }

    /** Decodes a raw reply as UTF-8. */
    public static String textOf(String reply) {
        return new String(reply.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    }

    /** Reads the next complete frame, unparsed. */
    public String readFrame() throws IOException {
        ByteArrayOutputStream frame = new ByteArrayOutputStream();
        copyFrame(frame);
        return frame.toString(StandardCharsets.ISO_8859_1);
    }

    /** Returns the bytes of a single socket read. No input may be buffered. */
    public String readOnce() throws IOException {
        byte[] bytes = new byte[1 << 16];
        int length = socket.getInputStream().read(bytes);
        return new String(bytes, 0, Math.max(0, length), StandardCharsets.ISO_8859_1);
    }

    public String readToEnd() throws IOException {
        return new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
    }

    /** Like {@link #readToEnd}, for a connection that the server may close with unread requests. */
    public String readUntilKilled() throws IOException {
        ByteArrayOutputStream received = new ByteArrayOutputStream();
        try {
            in.transferTo(received);
        } catch (SocketException _) {
            // TCP resets such a connection. A timeout is not a SocketException.
        }
        return received.toString(StandardCharsets.ISO_8859_1);
    }

    /** Resets the connection, as a crashed client does. */
    public void reset() throws IOException {
        socket.setSoLinger(true, 0);
        socket.close();
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }

    private void copyFrame(ByteArrayOutputStream frame) throws IOException {
        String head = copyLine(frame);
        String rest = head.substring(1);
        switch (head.charAt(0)) {
            case '$', '=' -> copyBytes(frame, Integer.parseInt(rest) + 2);
            case '*', '~', '>' -> copyFrames(frame, Integer.parseInt(rest));
            case '%' -> copyFrames(frame, 2 * Integer.parseInt(rest));
            default -> {}
        }
    }

    private void copyFrames(ByteArrayOutputStream frame, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            copyFrame(frame);
        }
    }

    private void copyBytes(ByteArrayOutputStream frame, int count) throws IOException {
        byte[] body = in.readNBytes(count < 2 ? 0 : count);
        frame.write(body);
    }

    /** Copies one line to {@code frame}, and returns it without the CRLF. */
    private String copyLine(ByteArrayOutputStream frame) throws IOException {
        StringBuilder line = new StringBuilder();
        int previous = 0;
        int current = 0;
        while (previous != '\r' || current != '\n') {
            previous = current;
            current = in.nextByte();
            if (current < 0) {
                throw new EOFException("the server closed the connection");
            }
            line.append((char) current);
        }
        frame.writeBytes(line.toString().getBytes(StandardCharsets.ISO_8859_1));
        return line.substring(0, line.length() - 2);
    }

    private static final class Input extends BufferedInputStream {
        Input(InputStream source) {
            super(source);
        }

        /** Like {@link #read()}, but takes no lock for a byte that is already buffered. */
        int nextByte() throws IOException {
            return pos < count ? Byte.toUnsignedInt(buf[pos++]) : read();
        }
    }
}
