package io.sierra.server.connection;

import io.netty.buffer.ByteBuf;

/** A buffer of encoded replies that must wait for earlier replies. */
record BufferedReplies(ByteBuf bytes) implements PendingReply {
    @Override
    public boolean isDone() {
        return true;
    }

    @Override
    public int heldBytes() {
        return bytes.readableBytes();
    }

    @Override
    public void writeTo(ReplyQueue out) {
        out.block(bytes);
    }

    @Override
    public void discard() {
        bytes.release();
    }
}
