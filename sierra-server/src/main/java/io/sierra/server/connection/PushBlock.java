package io.sierra.server.connection;

import io.sierra.server.resp.Frames;

/**
 * A chunk of encoded pushes from a subscription, sent after the replies to in-flight commands.
 *
 * @param heldBytes the bytes charged to flow control until the socket has accepted the pushes
 */
public record PushBlock(Frames frames, int heldBytes, PushFlow flow) implements PendingReply {
    /** Creates a block and charges it to flow control. Streamed values count as one chunk. */
    public static PushBlock of(Frames frames, PushFlow flow) {
        int heldBytes = frames.heldBytes() + (frames.hasLongValues() ? flow.pieceBytes() : 0);
        flow.onEncoded(heldBytes);
        return new PushBlock(frames, heldBytes, flow);
    }

    @Override
    public boolean isDone() {
        return true;
    }

    @Override
    public void writeTo(ReplyQueue out) {
        out.writePush(this);
    }

    @Override
    public void discard() {
        flow.onSentOrDiscarded(heldBytes);
        frames.release();
    }
}
