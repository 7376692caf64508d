package io.sierra.server.connection;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.sierra.server.connection.FrontEndOptions.BufferLimits;
import io.sierra.storage.concurrent.OwnedBy;

/**
 * Measures the unsent bytes in a connection's Netty output buffer, and runs a callback once a large
 * backlog has been sent.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class OutputBufferMonitor {
    /**
     * Size above which {@link #awaitBacklog} waits for the buffer to drain. Must exceed the
     * overhead that Netty counts for the empty marker write, or each marker would trigger another.
     */
    private static final int WATCHED_BYTES = MemoryBudget.ALWAYS_ALLOWED_BYTES;

    private final Channel channel;
    private final ReplyQueue replies;
    private final PushFlowControl pushFlow;
    private final int highBytes;
    private final int lowBytes;
    private final Runnable onDrained;
    private boolean awaitingDrain;

    /** Creates a monitor that calls {@code onDrained} when the watched output has been sent. */
    OutputBufferMonitor(
            Channel channel,
            ReplyQueue replies,
            PushFlowControl pushFlow,
            BufferLimits limits,
            Runnable onDrained) {
        this.channel = channel;
        this.replies = replies;
        this.pushFlow = pushFlow;
        this.highBytes = limits.outputHighBytes();
        this.lowBytes = limits.outputLowWatermarkBytes();
        this.onDrained = onDrained;
    }

    long lengthBytes() {
        return channel.isWritable()
                ? Math.max(0, highBytes - channel.bytesBeforeUnwritable())
                : lowBytes + channel.bytesBeforeWritable();
    }

    /** Returns the memory of all unsent replies. Pushes have their own flow control. */
    long replyBytes() {
        long output = lengthBytes() + replies.blockedBytes() + replies.streamedBytes();
        return Math.max(0, output - pushFlow.unsentBytes());
    }

    /** Returns {@link #replyBytes} if the replies wait for the client to read, or else 0. */
    long unreadBytes() {
        return lengthBytes() > 0 ? replyBytes() : 0;
    }

    /** Returns about how many bytes the socket has accepted. */
    long sentBytes() {
        return replies.writtenBytes() - lengthBytes();
    }

    /**
     * Returns true if there is a large backlog, and then requests a callback for when it has
     * drained, which no other event would report.
     */
    boolean awaitBacklog() {
        boolean hasBacklog = lengthBytes() > WATCHED_BYTES;
        if (hasBacklog && !awaitingDrain) {
            awaitingDrain = true;
            channel.writeAndFlush(Unpooled.EMPTY_BUFFER)
                    .addListener(_ -> {
                        awaitingDrain = false;
                        onDrained.run();
                    });
        }
        return hasBacklog;
    }
}
