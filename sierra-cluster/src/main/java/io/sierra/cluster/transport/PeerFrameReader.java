package io.sierra.cluster.transport;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Decodes the frames that a {@link PeerFrameWriter} produces. Not thread-safe. */
final class PeerFrameReader {
    interface Handler {
        void onHandshake(int number, int heard, byte[] hello);

        void onHandshakeAcknowledged(int number);

        void onMessage(byte[] message);
    }

    private final Handler handler;
    private final CRC32C checksum = new CRC32C();

    /** The partially received message that is being reassembled, or null. */
    private byte @Nullable [] incomplete;

    private int incompleteNumber;
    private int incompleteEnd;

    PeerFrameReader(Handler handler) {
        this.handler = handler;
    }

    /** Decodes a frame; returns false, with no effect, if it is corrupt. */
    boolean read(byte[] array, int offset, int length) {
        if (length <= PeerFrameWriter.KIND_OFFSET) {
            return false;
        }
        ByteBuffer frame = ByteBuffer.wrap(array, offset, length);
        int expected = frame.getInt();
        checksum.reset();
        checksum.update(array, frame.position(), frame.remaining());
        if ((int) checksum.getValue() != expected) {
            return false;
        }
        switch (frame.get()) {
            case PeerFrameWriter.HELLO ->
                    handler.onHandshake(
                            frame.getInt(), frame.getInt(), take(frame, frame.remaining()));
            case PeerFrameWriter.HEARD -> handler.onHandshakeAcknowledged(frame.getInt());
            case PeerFrameWriter.MESSAGES -> {
                while (frame.hasRemaining()) {
                    handler.onMessage(take(frame, frame.getInt()));
                }
            }
            case PeerFrameWriter.PART -> onPart(frame);
            default -> {
                return false;
            }
        }
        return true;
    }

    private static byte[] take(ByteBuffer frame, int length) {
        byte[] taken = new byte[length];
        frame.get(taken);
        return taken;
    }

    private void onPart(ByteBuffer frame) {
        int number = frame.getInt();
        int length = frame.getInt();
        int offset = frame.getInt();
        if (offset == 0) {
            incomplete = new byte[length];
            incompleteNumber = number;
            incompleteEnd = 0;
        }
        byte[] message = incomplete;
        if (message == null || number != incompleteNumber || offset != incompleteEnd) {
            incomplete = null; // a fragment was lost, so drop the message
            return;
        }
        incompleteEnd += frame.remaining();
        frame.get(message, offset, frame.remaining());
        if (incompleteEnd == length) {
            incomplete = null;
            handler.onMessage(message);
        }
    }
}
