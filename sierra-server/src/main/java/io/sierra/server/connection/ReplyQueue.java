package io.sierra.server.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.sierra.server.resp.Frames;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * The replies of one connection, which leave in the order of their requests. Replies that are ready
 * when nothing stands before them go straight into the output; others wait in line. Many small
 * replies become one write.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class ReplyQueue {
    private static final int FIRST_CAPACITY = 512;

    /** Output that is handed on without waiting for the end of the burst. */
    private static final int CHUNK_BYTES = 64 << 10;

    /** Larger encoded replies are handed on as they are instead of being copied. */
    private static final int COPY_LIMIT_BYTES = 8 << 10;

    private final Channel channel;
    private final PushFlow pushFlow;
    private final PiecewiseOutput longOutput;
    private ArrayDeque<PendingReply> waiting = new ArrayDeque<>();

    /** The reply in line that pushes need not wait for; null if there is none. */
    private @Nullable PendingReply overtakable;

    private @Nullable ByteBuf output;
    private @Nullable RespWriter writer;
    private @Nullable ByteBuf writerTarget;
    private long blockedBytes;

    /** The last block in line as long as it grows, and how much of it has been counted. */
    private @Nullable ByteBuf growing;

    private int growingCounted;
    private long outputBytes;

    /** Memory that the pushes in {@link #output} count for. */
    private int pushedBytes;

    /**
     * The replies of a channel.
     *
     * @param onRoom called when a long reply has gone, for which others may have waited
     */
    ReplyQueue(Channel channel, PushFlow pushFlow, Runnable onRoom) {
        this.channel = channel;
        this.pushFlow = pushFlow;
        this.longOutput = new PiecewiseOutput(channel, pushFlow, onRoom);
    }

    /** Whether nothing waits for a result or for a long reply before it. */
    boolean isEmpty() {
        return waiting.isEmpty() && !longOutput.isBusy();
    }

    /** Bytes of replies that wait for earlier ones. */
    long blockedBytes() {
        countGrowth();
        return blockedBytes;
    }

    /**
     * Bytes of all replies and pushes that are made, handed to the channel or not. Only two values
     * with no flush in between can be compared.
     */
    long madeBytes() {
        ByteBuf current = output;
        return outputBytes + (current == null ? 0 : current.readableBytes()) + blockedBytes();
    }

    /** Bytes handed to the channel since the last call. */
    long takeOutputBytes() {
        long bytes = outputBytes;
        outputBytes = 0;
        return bytes;
    }

    /** Adds a reply whose result is still to come, after all so far. */
    void add(PendingReply reply) {
        endGrowth();
        waiting.add(reply);
    }

    /** Adds a reply that may wait for long: pushes overtake it while it is the last in line. */
    void addOvertakable(PendingReply reply) {
        add(reply);
        overtakable = reply;
    }

    /** Writer for a reply that is ready and comes after all so far. */
    RespWriter immediate(RespVersion version) {
        return writerFor(immediateTarget(), version);
    }

    /** Adds an encoded reply that is ready, after all so far. */
    void immediate(byte[] reply) {
        immediateTarget().writeBytes(reply);
    }

    /** Writes the replies that are done and have no other before them. */
    void release() {
        PendingReply first = waiting.peek();
        while (first != null && first.isDone() && !longOutput.isBusy()) {
            waiting.remove();
            if (first == overtakable) {
                overtakable = null;
            }
            if (waiting.isEmpty()) {
                endGrowth();
            }
            blockedBytes -= first.heldBytes();
            first.writeTo(this);
            first = waiting.peek();
        }
    }

    /**
     * Lets a {@link PendingReply} consist of several replies when its turn has come. Some may have
     * to wait; they come before all that are waiting already.
     */
    public void inPlace(Runnable replies) {
        countGrowth();
        ArrayDeque<PendingReply> after = waiting;
        ByteBuf growingBehind = growing;
        int countedBehind = growingCounted;
        waiting = new ArrayDeque<>();
        growing = null;
        try {
            replies.run();
        } finally {
            if (waiting.isEmpty()) {
                waiting = after;
                growing = growingBehind;
                growingCounted = countedBehind;
            } else if (!after.isEmpty()) {
                endGrowth();
                waiting.addAll(after);
                growing = growingBehind;
                growingCounted = countedBehind;
            }
        }
    }

    /** Writer for a {@link PendingReply} whose turn it is. */
    public RespWriter writer(RespVersion version) {
        return writerFor(output(), version);
    }

    /** Writes replies that were ready at once; takes the buffer over. */
    void block(ByteBuf bytes) {
        frames(bytes);
    }

    /** Writes a reply that is encoded already; takes it over. */
    void frames(Frames encoded) {
        if (encoded.hasLongValues()) {
            sendInPieces(encoded, () -> {});
        } else {
            frames(encoded.bytes());
        }
    }

    private void frames(ByteBuf encoded) {
        if (encoded.readableBytes() <= COPY_LIMIT_BYTES) {
            output().writeBytes(encoded);
            encoded.release();
        } else {
            handOn();
            write(encoded);
        }
    }

    /** Counts the memory of an encoded reply until it has been written. */
    void onEncoded(Frames encoded) {
        blockedBytes += encoded.heldBytes();
    }

    /**
     * Adds pushes and takes them over. They go out after the replies to all commands that were
     * taken in before, so the reply to an append comes before the push of its event. They overtake
     * only a poll, which may wait for long and is always the last in line.
     */
    void push(PushBlock pushes) {
        PendingReply last = mayOvertakeLast() ? waiting.pollLast() : null;
        if (isEmpty()) {
            writePush(pushes);
        } else {
            endGrowth();
            blockedBytes += pushes.heldBytes();
            waiting.add(pushes);
        }
        if (last != null) {
            waiting.add(last);
        }
    }

    private boolean mayOvertakeLast() {
        return overtakable != null && waiting.peekLast() == overtakable;
    }

    /** Writes pushes whose turn it is. */
    void writePush(PushBlock pushes) {
        int heldBytes = pushes.heldBytes();
        if (pushes.frames().hasLongValues()) {
            sendInPieces(pushes.frames(), () -> pushFlow.onGone(heldBytes));
            return;
        }
        ByteBuf bytes = pushes.frames().bytes();
        if (bytes.readableBytes() <= COPY_LIMIT_BYTES) {
            output().writeBytes(bytes);
            bytes.release();
            pushedBytes += heldBytes;
        } else {
            handOn();
            outputBytes += bytes.readableBytes();
            channel.write(bytes).addListener(_ -> pushFlow.onGone(heldBytes));
        }
    }

    private void sendInPieces(Frames encoded, Runnable whenTaken) {
        handOn();
        outputBytes += encoded.lengthBytes();
        longOutput.send(encoded, whenTaken);
    }

    /** Hands everything that is ready to the network. */
    void flush() {
        handOn();
        channel.flush();
    }

    /** Releases everything, since the connection is gone. */
    void discard() {
        longOutput.discard();
        waiting.forEach(PendingReply::discard);
        waiting.clear();
        overtakable = null;
        growing = null;
        blockedBytes = 0;
        ByteBuf unsent = output;
        if (unsent != null) {
            unsent.release();
            forgetOutput();
            pushFlow.onGone(pushedBytes);
            pushedBytes = 0;
        }
    }

    private ByteBuf immediateTarget() {
        if (isEmpty()) {
            return output();
        }
        if (waiting.peekLast() instanceof ReplyBlock(ByteBuf bytes)) {
            return bytes;
        }
        ByteBuf block = channel.alloc().buffer(FIRST_CAPACITY);
        waiting.add(new ReplyBlock(block));
        growing = block;
        growingCounted = 0;
        return block;
    }

    private void endGrowth() {
        countGrowth();
        growing = null;
    }

    private void countGrowth() {
        ByteBuf block = growing;
        if (block != null) {
            blockedBytes += block.readableBytes() - growingCounted;
            growingCounted = block.readableBytes();
        }
    }

    private ByteBuf output() {
        ByteBuf current = output;
        if (current != null && current.readableBytes() >= CHUNK_BYTES) {
            handOn();
            current = null;
        }
        if (current == null) {
            current = channel.alloc().buffer(FIRST_CAPACITY);
            output = current;
        }
        return current;
    }

    @SuppressWarnings("ReferenceEquality") // a writer is bound to one buffer, whatever is in it
    private RespWriter writerFor(ByteBuf target, RespVersion version) {
        RespWriter known = writer;
        if (known == null || writerTarget != target || known.version() != version) {
            known = new RespWriter(target, version);
            writer = known;
            writerTarget = target;
        }
        return known;
    }

    private void handOn() {
        ByteBuf ready = output;
        if (ready != null) {
            forgetOutput();
            write(ready);
        }
    }

    /** Writes bytes. A failure closes the channel, which is noticed there. */
    @SuppressWarnings("FutureReturnValueIgnored")
    private void write(ByteBuf bytes) {
        outputBytes += bytes.readableBytes();
        int pushed = pushedBytes;
        if (pushed == 0) {
            channel.write(bytes, channel.voidPromise());
        } else {
            pushedBytes = 0;
            channel.write(bytes).addListener(_ -> pushFlow.onGone(pushed));
        }
    }

    private void forgetOutput() {
        output = null;
        writer = null;
        writerTarget = null;
    }
}
