package io.sierra.server.connection;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.sierra.storage.concurrent.OwnedBy;

/** Output of a connection that its socket has not taken. */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class UnsentOutput {
    /**
     * Length from which {@link #watch} waits for the end of the output. It is more than the channel
     * counts for the empty write that waits, or one would follow the other without end.
     */
    private static final int WATCHED_BYTES = 16 << 10;

    private final Channel channel;
    private final int highBytes;
    private final int lowBytes;
    private final Runnable onDrained;
    private boolean awaitingDrain;

    /**
     * Watches a channel.
     *
     * @param onDrained called when the output that {@link #watch} saw has gone
     */
    UnsentOutput(Channel channel, FrontEndOptions options, Runnable onDrained) {
        this.channel = channel;
        this.highBytes = options.outputHighBytes();
        this.lowBytes = options.outputLowBytes();
        this.onDrained = onDrained;
    }

    long lengthBytes() {
        return channel.isWritable()
                ? Math.max(0, highBytes - channel.bytesBeforeUnwritable())
                : lowBytes + channel.bytesBeforeWritable();
    }

    /**
     * Watches much output until its end, which nothing else reports when the client asks for
     * nothing more.
     */
    void watch() {
        if (lengthBytes() > WATCHED_BYTES && !awaitingDrain) {
            awaitingDrain = true;
            channel.writeAndFlush(Unpooled.EMPTY_BUFFER)
                    .addListener(_ -> {
                        awaitingDrain = false;
                        onDrained.run();
                    });
        }
    }
}
