package io.sierra.server.connection;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.sierra.storage.concurrent.OwnedBy;

@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class OutputBufferMonitor {
    /**
     * Size above which {@link #watch} waits for the buffer to drain. Must exceed the overhead that
     * Netty counts for the empty marker write, or each marker would trigger another.
     */
    private static final int WATCHED_BYTES = 16 << 10;

    private final Channel channel;
    private final int highBytes;
    private final int lowBytes;
    private final Runnable onDrained;
    private boolean awaitingDrain;

    /** Creates a monitor that calls {@code onDrained} when the watched output has been sent. */
    OutputBufferMonitor(Channel channel, FrontEndOptions options, Runnable onDrained) {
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

    /** Requests a callback when a large backlog drains, which no other event would report. */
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
