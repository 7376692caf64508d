package io.sierra.server.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.sierra.server.resp.RespBuffer;
import io.sierra.storage.concurrent.OwnedBy;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Streams a reply with large values in chunks. Each chunk is read only after the socket has
 * accepted the previous chunk, so a slow client costs one chunk of memory regardless of the event
 * size. Nothing else may be written to the connection until the last chunk is out.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class ChunkedReplyWriter {
    private static final Logger LOG = LoggerFactory.getLogger(ChunkedReplyWriter.class);

    private final Channel channel;
    private final PushFlowControl pushFlow;
    private final Runnable onIdle;
    private @Nullable RespBuffer frames;
    private @Nullable Runnable onWritten;

    /** Creates a writer that calls {@code onIdle} when other replies may be written again. */
    ChunkedReplyWriter(Channel channel, PushFlowControl pushFlow, Runnable onIdle) {
        this.channel = channel;
        this.pushFlow = pushFlow;
        this.onIdle = onIdle;
    }

    boolean isBusy() {
        return frames != null;
    }

    /** Returns the memory of the frames that are being streamed. */
    int heldBytes() {
        RespBuffer current = frames;
        return current == null ? 0 : current.heldBytes();
    }

    /** Returns the length of the chunks that have not been written yet. */
    long remainingBytes() {
        RespBuffer current = frames;
        return current == null ? 0 : current.lengthBytes();
    }

    /** Takes ownership of the frames and streams them; calls back when written or closed. */
    void send(RespBuffer longFrames, Runnable whenWritten) {
        frames = longFrames;
        onWritten = whenWritten;
        sendNext(longFrames);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // nobody waits for the close
    private void sendNext(RespBuffer current) {
        ByteBuf chunk = null;
        try {
            int lengthBytes = pushFlow.chunkSizeBytes();
            chunk = channel.alloc().buffer(lengthBytes);
            current.writeNext(chunk, lengthBytes);
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            if (chunk != null) {
                chunk.release();
            }
            // Part of the reply has been sent, so an error reply would corrupt the protocol stream.
            LOG.warn("closing a connection: cannot send the rest of a partly sent event", e);
            channel.close();
            return;
        }
        ChannelFuture written = channel.write(chunk);
        if (current.lengthBytes() == 0) {
            current.release();
            frames = null;
            Runnable taken = Objects.requireNonNull(onWritten);
            written.addListener(_ -> taken.run());
        } else {
            written.addListener(done -> onChunkWritten(current, done.isSuccess()));
            channel.flush();
        }
    }

    private void onChunkWritten(RespBuffer current, boolean succeeded) {
        if (succeeded && isBusy()) {
            sendNext(current);
            if (!isBusy()) {
                // Use a new task to avoid re-entering the caller that flushed.
                channel.eventLoop().execute(onIdle);
            }
        }
    }

    void discard() {
        RespBuffer unsent = frames;
        if (unsent != null) {
            frames = null;
            unsent.release();
            Objects.requireNonNull(onWritten).run();
        }
    }
}
