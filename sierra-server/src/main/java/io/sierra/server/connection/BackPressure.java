package io.sierra.server.connection;

import io.netty.channel.Channel;
import io.sierra.server.connection.FrontEndOptions.BufferLimits;
import io.sierra.storage.concurrent.OwnedBy;

/**
 * Suspends a connection's input while too many requests are in flight or too much output is unsent,
 * which bounds the memory per client. Input resumes only at lower thresholds, so that it resumes in
 * batches.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class BackPressure {
    private final BufferLimits limits;
    private final Channel channel;
    private final ReplyQueue replies;
    private final OutputBufferMonitor output;
    private final MemoryBudget memory;
    private int inFlightRequests;
    private long inFlightBytes;
    private boolean isStalled;

    BackPressure(
            BufferLimits limits,
            Channel channel,
            ReplyQueue replies,
            OutputBufferMonitor output,
            MemoryBudget memory) {
        this.limits = limits;
        this.channel = channel;
        this.replies = replies;
        this.output = output;
        this.memory = memory;
    }

    void onSubmitted(long lengthBytes) {
        inFlightRequests++;
        inFlightBytes += lengthBytes;
    }

    void onDone(long lengthBytes) {
        inFlightRequests--;
        inFlightBytes -= lengthBytes;
    }

    long inFlightBytes() {
        return inFlightBytes;
    }

    boolean isStalled() {
        return isStalled;
    }

    /** Returns true if another request may be processed. Otherwise the connection is stalled. */
    boolean admitsRequest() {
        if (isStalled) {
            return false;
        }
        if (!channel.isWritable()) {
            replies.flush();
        }
        isStalled =
                inFlightRequests >= limits.maxInFlight()
                        || inFlightBytes >= limits.maxInFlightBytes()
                        || !channel.isWritable()
                        || !memory.admitsPipeline(inFlightBytes)
                        || (memory.isShort() && awaitsReplies())
                        || replies.blockedBytes() >= limits.outputHighBytes();
        return !isStalled;
    }

    /** Returns true if replies have piled up. The connection resumes when they have been sent. */
    private boolean awaitsReplies() {
        return output.awaitBacklog() || output.replyBytes() > MemoryBudget.ALWAYS_ALLOWED_BYTES;
    }

    /** Returns true if the client has read enough for the connection to start another read. */
    boolean admitsRead() {
        return channel.isWritable() && !(memory.isShort() && output.awaitBacklog());
    }

    /** Returns the total size of the pages that the connection may read concurrently. */
    long readAheadBytes() {
        return Math.min(channel.bytesBeforeUnwritable(), memory.readAheadBytes());
    }

    /** Limits a closing connection, which discards requests but still answers WebSocket pings. */
    void limitOutputOnly() {
        isStalled = !channel.isWritable();
    }

    /** Ends a stall if in-flight requests and unsent output are low enough. */
    void tryResume() {
        if (isStalled
                && inFlightRequests <= limits.maxInFlight() / 2
                && inFlightBytes <= limits.maxInFlightBytes() / 2
                && channel.isWritable()
                && replies.blockedBytes() <= limits.outputLowWatermarkBytes()) {
            isStalled = false;
        }
    }
}
