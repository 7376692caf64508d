package io.sierra.server.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.sierra.server.resp.Frames;
import io.sierra.storage.concurrent.OwnedBy;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Output of frames with long values, in pieces. The next piece is read when the socket has taken
 * the one before, so a client that does not read costs one piece, however long the event is.
 * Nothing else may be written to the connection before all pieces are out.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class PiecewiseOutput {
    private static final Logger LOG = LoggerFactory.getLogger(PiecewiseOutput.class);

    private final Channel channel;
    private final PushFlow pushFlow;
    private final Runnable onFree;
    private @Nullable Frames frames;
    private @Nullable Runnable onTaken;

    /**
     * The output of a channel.
     *
     * @param pushFlow says how large a piece may be
     * @param onFree called when something else may be written again
     */
    PiecewiseOutput(Channel channel, PushFlow pushFlow, Runnable onFree) {
        this.channel = channel;
        this.pushFlow = pushFlow;
        this.onFree = onFree;
    }

    /** Whether frames are under way, which nothing may interrupt. */
    boolean isBusy() {
        return frames != null;
    }

    /**
     * Begins to send, and takes {@code longFrames} over.
     *
     * @param whenTaken called once the socket has all of it, or is gone
     */
    void send(Frames longFrames, Runnable whenTaken) {
        frames = longFrames;
        onTaken = whenTaken;
        sendNext(longFrames);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // nobody waits for the close
    private void sendNext(Frames current) {
        ByteBuf piece = null;
        try {
            int lengthBytes = pushFlow.pieceBytes();
            piece = channel.alloc().buffer(lengthBytes);
            current.writeNext(piece, lengthBytes);
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            if (piece != null) {
                piece.release();
            }
            // Half a reply is out, and nothing else can follow it.
            LOG.warn("closing a connection: cannot send the rest of a partly sent event", e);
            channel.close();
            return;
        }
        ChannelFuture written = channel.write(piece);
        if (current.lengthBytes() == 0) {
            current.release();
            frames = null;
            Runnable taken = Objects.requireNonNull(onTaken);
            written.addListener(_ -> taken.run());
        } else {
            written.addListener(done -> onPieceTaken(current, done.isSuccess()));
            channel.flush();
        }
    }

    private void onPieceTaken(Frames current, boolean isThere) {
        if (isThere && isBusy()) {
            sendNext(current);
            if (!isBusy()) {
                // Later, not within the call that has flushed.
                channel.eventLoop().execute(onFree);
            }
        }
    }

    /** Releases what is unsent, since the connection is gone. */
    void discard() {
        Frames unsent = frames;
        if (unsent != null) {
            frames = null;
            unsent.release();
            Objects.requireNonNull(onTaken).run();
        }
    }
}
