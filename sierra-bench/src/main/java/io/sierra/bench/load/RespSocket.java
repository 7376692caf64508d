package io.sierra.bench.load;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * A minimal RESP2 and RESP3 connection for load generators. It skips over replies instead of
 * parsing them into objects, so that the client's cost barely affects a measurement.
 */
final class RespSocket implements AutoCloseable {
    private static final int BUFFER_BYTES = 256 << 10;

    private final SocketChannel channel;
    private final ByteBuffer input = ByteBuffer.allocateDirect(BUFFER_BYTES).limit(0);
    private ByteBuffer output = ByteBuffer.allocate(BUFFER_BYTES);
    private final StringBuilder firstLine = new StringBuilder();

    RespSocket(int port) throws IOException {
        channel = SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    }

    void put(byte[]... arguments) {
        int needed = 16;
        for (byte[] argument : arguments) {
            needed += argument.length + 16;
        }
        if (output.remaining() < needed) {
            output =
                    ByteBuffer.allocate(Math.max(output.capacity() * 2, output.position() + needed))
                            .put(output.flip());
        }
        header('*', arguments.length);
        for (byte[] argument : arguments) {
            header('$', argument.length);
            output.put(argument).put((byte) '\r').put((byte) '\n');
        }
    }

    void put(String... arguments) {
        byte[][] bytes = new byte[arguments.length][];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = arguments[i].getBytes(StandardCharsets.UTF_8);
        }
        put(bytes);
    }

    void flush() throws IOException {
        output.flip();
        while (output.hasRemaining()) {
            int written = channel.write(output);
            assert written >= 0;
        }
        output.clear();
    }

    /** Sends a command and reads its reply; an error reply ends the program. */
    void call(String... arguments) throws IOException {
        put(arguments);
        flush();
        nextReply();
    }

    /** Reads the next frame that is not a push; an error reply ends the program. */
    void nextReply() throws IOException {
        byte kind;
        do {
            kind = next();
        } while (kind == '>');
        if (kind == '-') {
            throw new IOException("the server answered " + firstLine);
        }
    }

    /** Reads one frame and returns its first byte. */
    byte next() throws IOException {
        byte kind = 0;
        for (long open = 1; open > 0; open--) {
            byte type = take();
            if (kind == 0) {
                kind = type;
            }
            long number = takeLine(type == '-' && kind == '-');
            switch (type) {
                case '$', '=' -> {
                    if (number >= 0) {
                        takeBulk(number);
                    }
                }
                case '*', '~', '>' -> open += Math.max(0, number);
                case '%' -> open += 2 * number;
                default -> {}
            }
        }
        return kind;
    }

    /** Reads the RESP2 reply to a single-stream read, and returns the entry ids. */
    List<String> nextEntryIds() throws IOException {
        List<String> ids = new ArrayList<>();
        if (takeHeader() <= 0) {
            return ids;
        }
        takeHeader(); // the pair of name and entries
        next();
        for (long left = takeHeader(); left > 0; left--) {
            takeHeader(); // the pair of id and fields
            take();
            takeLine(/* keep= */ false);
            takeLine(/* keep= */ true);
            ids.add(firstLine.toString());
            next();
        }
        return ids;
    }

    /** Reads the length of an array; an error reply ends the program. */
    private long takeHeader() throws IOException {
        boolean isArray = take() == '*';
        long length = takeLine(!isArray);
        if (!isArray) {
            throw new IOException("the server answered " + firstLine);
        }
        return length;
    }

    private void takeBulk(long lengthBytes) throws IOException {
        long left = lengthBytes + 2;
        while (left > 0) {
            if (!input.hasRemaining()) {
                fill();
            }
            int step = (int) Math.min(left, input.remaining());
            input.position(input.position() + step);
            left -= step;
        }
    }

    private long takeLine(boolean keep) throws IOException {
        long number = 0;
        boolean negative = false;
        firstLine.setLength(0);
        byte next = take();
        while (next != '\r') {
            if (keep) {
                firstLine.append((char) next);
            }
            negative |= next == '-';
            number = number * 10 + (next - '0');
            next = take();
        }
        take();
        return negative ? -1 : number;
    }

    private byte take() throws IOException {
        if (!input.hasRemaining()) {
            fill();
        }
        return input.get();
    }

    private void fill() throws IOException {
        input.clear();
        if (channel.read(input) < 0) {
            throw new EOFException("the server closed the connection");
        }
        input.flip();
    }

    private void header(char kind, int number) {
        output.put((byte) kind)
                .put(Integer.toString(number).getBytes(StandardCharsets.US_ASCII))
                .put((byte) '\r')
                .put((byte) '\n');
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
