package io.sierra.server.connection;

import io.sierra.server.resp.RespBuffer;

/**
 * A chunk of encoded pushes from a subscription, sent after the replies to in-flight commands.
 *
 * @param heldBytes the bytes charged to flow control until the socket has accepted the pushes
 */
public record PendingPushMessages(RespBuffer frames, int heldBytes, PushFlowControl flow)
        implements PendingReply {
    /** Creates a block and charges it to flow control. Streamed values count as one chunk. */
    public static PendingPushMessages of(RespBuffer frames, PushFlowControl flow) {
        int heldBytes =
                frames.heldBytes() + (frames.hasStreamedValues() ? flow.chunkSizeBytes() : 0);
        flow.onEncoded(heldBytes);
        return new PendingPushMessages(frames, heldBytes, flow);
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
