package io.sierra.server.connection;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.sierra.server.resp.RespBuffer;
import io.sierra.server.resp.RespVersion;
import io.sierra.server.resp.RespWriter;
import io.sierra.storage.concurrent.OwnedBy;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Sends the replies of one connection in request order. A ready reply with no pending predecessor
 * goes directly into the output buffer, and any other reply is queued. Small replies are coalesced
 * into one write.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
public final class ReplyQueue {
    private static final int FIRST_CAPACITY = 512;

    /** Output size at which the buffer is written without waiting for the end of the batch. */
    private static final int CHUNK_BYTES = 64 << 10;

    /** Smaller encoded replies are copied into one buffer, unless there is only one to send. */
    private static final int COPY_LIMIT_BYTES = 8 << 10;

    private final Channel channel;
    private final PushFlowControl pushFlow;
    private final ChunkedReplyWriter chunkedWriter;
    private ArrayDeque<PendingReply> waiting = new ArrayDeque<>();

    /** The queued reply that pushes may overtake, or null. */
    private @Nullable PendingReply overtakable;

    /** True if the first queued reply is the rest of a reply that is sent in pieces. */
    private boolean isFirstPartlySent;

    private @Nullable ByteBuf output;
    private @Nullable RespWriter writer;
    private @Nullable ByteBuf writerTarget;
    private long blockedBytes;

    /** The buffer at the tail of the queue while replies are still being added to it. */
    private @Nullable ByteBuf tailBuffer;

    private int tailCountedBytes;
    private long outputBytes;
    private long takenOutputBytes;

    /** Flow control bytes charged for the pushes in {@link #output}. */
    private int pushedBytes;

    /** Creates the queue. {@code onStreamed} is called when a streamed reply has been sent. */
    ReplyQueue(Channel channel, PushFlowControl pushFlow, Runnable onStreamed) {
        this.channel = channel;
        this.pushFlow = pushFlow;
        this.chunkedWriter = new ChunkedReplyWriter(channel, pushFlow, onStreamed);
    }

    /** Returns true if no reply is queued or being streamed. */
    boolean isEmpty() {
        return waiting.isEmpty() && !chunkedWriter.isBusy();
    }

    /** Returns true if a reply is being sent at the client's pace, so later replies pile up. */
    boolean isStreaming() {
        return chunkedWriter.isBusy() || isFirstPartlySent;
    }

    /** Returns the memory of the reply or push that is being streamed. */
    long streamedBytes() {
        return chunkedWriter.heldBytes();
    }

    /** Returns the bytes of the replies that are waiting for earlier replies. */
    long blockedBytes() {
        countTailBytes();
        return blockedBytes;
    }

    /**
     * Returns a running count of the encoded reply and push bytes, sent or not. Two results are
     * comparable only if no flush happened between them.
     */
    long encodedBytes() {
        ByteBuf current = output;
        return outputBytes + (current == null ? 0 : current.readableBytes()) + blockedBytes();
    }

    /** Returns the bytes written to the channel since the last call. */
    long takeOutputBytes() {
        long bytes = outputBytes;
        outputBytes = 0;
        takenOutputBytes += bytes;
        return bytes;
    }

    long writtenBytes() {
        return takenOutputBytes + outputBytes - chunkedWriter.remainingBytes();
    }

    void add(PendingReply reply) {
        sealTail();
        waiting.add(reply);
    }

    /** Queues the reply of a blocking read, which pushes overtake while it is last in the queue. */
    void addOvertakable(PendingReply reply) {
        add(reply);
        overtakable = reply;
    }

    /** Returns the writer for a ready reply, which follows all replies added so far. */
    RespWriter immediate(RespVersion version) {
        return writerFor(immediateTarget(), version);
    }

    /** Adds an already encoded reply after all replies added so far. */
    void immediate(byte[] reply) {
        immediateTarget().writeBytes(reply);
    }

    /** Writes the completed replies at the head of the queue. */
    @SuppressWarnings("ReferenceEquality") // two replies may have equal bytes
    void release() {
        PendingReply first = waiting.peek();
        while (first != null && first.isDone() && !chunkedWriter.isBusy()) {
            waiting.remove();
            isFirstPartlySent = false;
            if (first == overtakable) {
                overtakable = null;
            }
            if (waiting.isEmpty()) {
                sealTail();
            }
            blockedBytes -= first.heldBytes();
            first.writeTo(this);
            first = waiting.peek();
        }
    }

    /**
     * Replaces the {@link PendingReply} being written with the replies that {@code replies} adds.
     * These are sent before all replies that were already queued, even if they are still pending.
     */
    public void replaceCurrentReply(Runnable replies) {
        countTailBytes();
        ArrayDeque<PendingReply> after = waiting;
        ByteBuf savedTail = tailBuffer;
        int savedCountedBytes = tailCountedBytes;
        waiting = new ArrayDeque<>();
        tailBuffer = null;
        try {
            replies.run();
        } finally {
            if (waiting.isEmpty()) {
                waiting = after;
                tailBuffer = savedTail;
                tailCountedBytes = savedCountedBytes;
            } else if (!after.isEmpty()) {
                sealTail();
                waiting.addAll(after);
                tailBuffer = savedTail;
                tailCountedBytes = savedCountedBytes;
            }
        }
    }

    /** Returns the writer for the {@link PendingReply} at the head of the queue. */
    public RespWriter writer(RespVersion version) {
        return writerFor(output(), version);
    }

    /** Writes a buffer of encoded replies and takes ownership of it. */
    void block(ByteBuf bytes) {
        frames(bytes);
    }

    /** Writes an encoded reply and takes ownership of it. */
    void frames(RespBuffer encoded) {
        if (encoded.hasStreamedValues()) {
            sendInChunks(encoded, () -> {});
        } else {
            frames(encoded.bytes());
        }
    }

    /** Puts a reply in the place of the {@link PendingReply} being written. */
    void addFirst(PendingReply reply) {
        waiting.addFirst(reply);
    }

    /**
     * Writes a piece of a reply up to its gap, and takes ownership of the piece. The bytes after
     * the gap wait for {@code rest}.
     *
     * @param whenWritten called when the socket has accepted the piece, or is closed
     */
    void piece(RespBuffer piece, int gapIndex, PendingReply rest, Runnable whenWritten) {
        ByteBuf bytes = piece.bytes();
        int afterGapBytes = bytes.writerIndex() - gapIndex;
        if (afterGapBytes > 0) {
            addFirst(new BufferedReplies(bytes.retainedSlice(gapIndex, afterGapBytes)));
            blockedBytes += afterGapBytes;
            piece.truncate(gapIndex - bytes.readerIndex());
        }
        addFirst(rest);
        isFirstPartlySent = true;
        sendInChunks(piece, whenWritten);
    }

    private void frames(ByteBuf encoded) {
        if (encoded.readableBytes() <= COPY_LIMIT_BYTES && (output != null || !waiting.isEmpty())) {
            output().writeBytes(encoded);
            encoded.release();
        } else {
            writeOutput();
            write(encoded);
        }
    }

    /** Counts the memory of a reply that is done until it has been written. */
    void onBlocked(PendingReply reply) {
        blockedBytes += reply.heldBytes();
    }

    /** Counts the memory of an encoded reply until it has been written. */
    void onEncoded(RespBuffer encoded) {
        blockedBytes += encoded.heldBytes();
    }

    /**
     * Adds pushes and takes ownership of them. Pushes follow the replies to all earlier commands,
     * so the reply to an append precedes the push of its event. They overtake only a blocking read,
     * which is always last in the queue.
     */
    void push(PendingPushMessages pushes) {
        PendingReply last = mayOvertakeLast() ? waiting.pollLast() : null;
        if (isEmpty()) {
            writePush(pushes);
        } else {
            sealTail();
            blockedBytes += pushes.heldBytes();
            waiting.add(pushes);
        }
        if (last != null) {
            waiting.add(last);
        }
    }

    @SuppressWarnings("ReferenceEquality") // two replies may have equal bytes
    private boolean mayOvertakeLast() {
        return overtakable != null && waiting.peekLast() == overtakable;
    }

    void writePush(PendingPushMessages pushes) {
        int heldBytes = pushes.heldBytes();
        if (pushes.frames().hasStreamedValues()) {
            sendInChunks(pushes.frames(), () -> pushFlow.onSentOrDiscarded(heldBytes));
            return;
        }
        ByteBuf bytes = pushes.frames().bytes();
        if (bytes.readableBytes() <= COPY_LIMIT_BYTES) {
            output().writeBytes(bytes);
            bytes.release();
            pushedBytes += heldBytes;
        } else {
            writeOutput();
            outputBytes += bytes.readableBytes();
            channel.write(bytes).addListener(_ -> pushFlow.onSentOrDiscarded(heldBytes));
        }
    }

    private void sendInChunks(RespBuffer encoded, Runnable whenWritten) {
        writeOutput();
        outputBytes += encoded.lengthBytes();
        chunkedWriter.send(encoded, whenWritten);
    }

    void flush() {
        writeOutput();
        channel.flush();
    }

    void discard() {
        chunkedWriter.discard();
        waiting.forEach(PendingReply::discard);
        waiting.clear();
        isFirstPartlySent = false;
        overtakable = null;
        tailBuffer = null;
        blockedBytes = 0;
        ByteBuf unsent = output;
        if (unsent != null) {
            unsent.release();
            forgetOutput();
            pushFlow.onSentOrDiscarded(pushedBytes);
            pushedBytes = 0;
        }
    }

    private ByteBuf immediateTarget() {
        if (isEmpty()) {
            return output();
        }
        if (tailBuffer != null && waiting.peekLast() instanceof BufferedReplies(ByteBuf bytes)) {
            return bytes;
        }
        ByteBuf block = channel.alloc().buffer(FIRST_CAPACITY);
        waiting.add(new BufferedReplies(block));
        tailBuffer = block;
        tailCountedBytes = 0;
        return block;
    }

    private void sealTail() {
        countTailBytes();
        tailBuffer = null;
    }

    private void countTailBytes() {
        ByteBuf block = tailBuffer;
        if (block != null) {
            blockedBytes += block.readableBytes() - tailCountedBytes;
            tailCountedBytes = block.readableBytes();
        }
    }

    private ByteBuf output() {
        ByteBuf current = output;
        if (current != null && current.readableBytes() >= CHUNK_BYTES) {
            writeOutput();
            current = null;
        }
        if (current == null) {
            current = channel.alloc().buffer(FIRST_CAPACITY);
            output = current;
        }
        return current;
    }

    @SuppressWarnings("ReferenceEquality") // a writer is bound to one buffer instance
    private RespWriter writerFor(ByteBuf target, RespVersion version) {
        RespWriter known = writer;
        if (known == null || writerTarget != target || known.version() != version) {
            known = new RespWriter(target, version);
            writer = known;
            writerTarget = target;
        }
        return known;
    }

    private void writeOutput() {
        ByteBuf ready = output;
        if (ready != null) {
            forgetOutput();
            write(ready);
        }
    }

    /** Writes to the channel. A failed write closes the channel, so the future can be ignored. */
    @SuppressWarnings("FutureReturnValueIgnored")
    private void write(ByteBuf bytes) {
        outputBytes += bytes.readableBytes();
        int pushed = pushedBytes;
        if (pushed == 0) {
            channel.write(bytes, channel.voidPromise());
        } else {
            pushedBytes = 0;
            channel.write(bytes).addListener(_ -> pushFlow.onSentOrDiscarded(pushed));
        }
    }

    private void forgetOutput() {
        output = null;
        writer = null;
        writerTarget = null;
    }
}
