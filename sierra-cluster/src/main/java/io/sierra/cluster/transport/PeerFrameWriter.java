package io.sierra.cluster.transport;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.IntFunction;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Packs messages into big-endian frames: several small messages, or a fragment of a large one.
 *
 * <pre>
 * offset size field
 *      0    4 checksum  CRC32C of the rest of the frame
 *      4    1 kind      one of the four below
 *
 * {@link #HELLO}: the sender's handshake
 *      5    4 number    1 for the first handshake
 *      9    4 heard     number of the last handshake received from the other side; 0 if none
 *     13    … hello
 * {@link #HEARD}: acknowledges a handshake
 *      5    4 heard     number of that handshake
 * {@link #MESSAGES}: consecutive messages, each with
 *      0    4 length    of the message
 *      4    … message
 * {@link #PART}: a fragment of a message that exceeds a frame; fragments are sent in order
 *      5    4 number    identifies the message
 *      9    4 length    of the whole message
 *     13    4 offset    of this fragment
 *     17    … fragment
 * </pre>
 */
final class PeerFrameWriter {
    static final byte HELLO = 1;
    static final byte HEARD = 2;
    static final byte MESSAGES = 3;
    static final byte PART = 4;

    static final int KIND_OFFSET = Integer.BYTES;
    private static final int CONTENT_OFFSET = KIND_OFFSET + 1;
    private static final int HELLO_OFFSET = CONTENT_OFFSET + 2 * Integer.BYTES;

    /** Maximum frame length, except for a long handshake. JGroups advises at most 64,000. */
    static final int MAX_LENGTH = 48 * 1024;

    /** Receives finished frames. The array is reused after the call returns. */
    interface Output {
        void send(byte[] array, int length);
    }

    private final Output output;
    private final CRC32C checksum = new CRC32C();
    private final ByteBuffer frame = ByteBuffer.allocate(MAX_LENGTH);

    /** Last message number; starts at random so that fragments of different links never combine. */
    private int lastNumber = ThreadLocalRandom.current().nextInt();

    PeerFrameWriter(Output output) {
        this.output = output;
        begin(frame, MESSAGES);
    }

    void hello(int number, int heard, byte[] hello) {
        ByteBuffer alone = ByteBuffer.allocate(HELLO_OFFSET + hello.length);
        send(begin(alone, HELLO).putInt(number).putInt(heard).put(hello));
    }

    void heard(int number) {
        ByteBuffer alone = ByteBuffer.allocate(CONTENT_OFFSET + Integer.BYTES);
        send(begin(alone, HEARD).putInt(number));
    }

    /** Adds a message to the current frame, which is sent when full or at {@link #flush}. */
    void message(byte[] message) {
        int needed = Integer.BYTES + message.length;
        if (frame.remaining() < needed) {
            flush();
        }
        if (frame.remaining() < needed) {
            inParts(message);
        } else {
            frame.putInt(message.length).put(message);
        }
    }

    /**
     * Sends a message in fragments, with at most one frame of other messages after each fragment,
     * so that heartbeats and votes need not wait. After an exception, the receiver drops the
     * fragments.
     *
     * @param others returns the next waiting message if it has at most the given length
     */
    void stream(StreamedMessage message, IntFunction<byte @Nullable []> others) throws IOException {
        flush();
        lastNumber++;
        try {
            for (int offset = 0; offset < message.lengthBytes(); ) {
                int length = beginPart(message.lengthBytes(), offset);
                message.read(frame.limit(frame.position() + length));
                send(frame);
                offset += length;
                sendOneFrameOf(others);
            }
        } finally {
            begin(frame, MESSAGES);
        }
    }

    private void sendOneFrameOf(IntFunction<byte @Nullable []> messages) {
        begin(frame, MESSAGES);
        byte[] next;
        while ((next = messages.apply(frame.remaining() - Integer.BYTES)) != null) {
            message(next);
        }
        flush();
    }

    /** Starts the frame of a fragment, and returns the length of that fragment. */
    private int beginPart(int messageBytes, int offset) {
        begin(frame, PART).putInt(lastNumber).putInt(messageBytes).putInt(offset);
        return Math.min(frame.remaining(), messageBytes - offset);
    }

    /** Sends the current frame if it contains any messages. */
    void flush() {
        if (frame.position() > CONTENT_OFFSET) {
            send(frame);
            begin(frame, MESSAGES);
        }
    }

    private void inParts(byte[] message) {
        lastNumber++;
        for (int offset = 0; offset < message.length; ) {
            int length = beginPart(message.length, offset);
            send(frame.put(message, offset, length));
            offset += length;
        }
        begin(frame, MESSAGES);
    }

    private static ByteBuffer begin(ByteBuffer frame, byte kind) {
        return frame.clear().position(KIND_OFFSET).put(kind);
    }

    private void send(ByteBuffer frame) {
        checksum.reset();
        checksum.update(frame.array(), KIND_OFFSET, frame.position() - KIND_OFFSET);
        frame.putInt(0, (int) checksum.getValue());
        output.send(frame.array(), frame.position());
    }
}
