package io.sierra.cluster.transport;

import io.sierra.storage.read.OffHeapBytes;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Decodes the frames that a {@link PeerFrameWriter} produces. Not thread-safe. */
final class PeerFrameReader {
    interface Handler {
        void onHandshake(int number, int heard, byte[] hello);

        void onHandshakeAcknowledged(int number);

        void onMessage(byte[] message);

        /** Takes ownership of a message above {@link StreamedMessage#THRESHOLD_BYTES}. */
        void onLargeMessage(OffHeapBytes message);
    }

    private final Handler handler;
    private final ReceiveBufferLimiter buffers;
    private final CRC32C checksum = new CRC32C();

    /** The partially received message that is being reassembled, or null. */
    private @Nullable ByteBuffer incomplete;

    /** The memory of {@link #incomplete}, if that message is large. */
    private @Nullable OffHeapBytes large;

    private int incompleteNumber;
    private boolean followsPart;
    private boolean isClosed;

    PeerFrameReader(Handler handler, ReceiveBufferLimiter buffers) {
        this.buffers = buffers;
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
                if (!followsPart) {
                    dropIncomplete(); // its next fragment would have come first
                }
                followsPart = false;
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
        followsPart = true;
        int number = frame.getInt();
        int length = frame.getInt();
        int offset = frame.getInt();
        if (offset == 0) {
            beginMessage(number, length);
        }
        ByteBuffer message = incomplete;
        if (message == null || number != incompleteNumber || offset != message.position()) {
            dropIncomplete(); // a fragment was lost
            return;
        }
        if (message.put(frame).hasRemaining()) {
            return;
        }
        OffHeapBytes complete = large;
        incomplete = null;
        large = null;
        if (complete == null) {
            handler.onMessage(message.array());
        } else {
            handler.onLargeMessage(complete);
        }
    }

    /**
     * Allocates a message. Without memory it is dropped, because waiting would delay heartbeats.
     */
    private void beginMessage(int number, int lengthBytes) {
        dropIncomplete();
        incompleteNumber = number;
        if (lengthBytes <= StreamedMessage.THRESHOLD_BYTES) {
            incomplete = ByteBuffer.allocate(lengthBytes);
        } else if (!isClosed) {
            large = buffers.tryAllocate(lengthBytes);
            incomplete = large == null ? null : large.buffer();
        }
    }

    private void dropIncomplete() {
        incomplete = null;
        if (large != null) {
            large.close();
            large = null;
        }
    }

    /** Frees the incomplete message, and drops further large messages. */
    void close() {
        isClosed = true;
        dropIncomplete();
    }
}
