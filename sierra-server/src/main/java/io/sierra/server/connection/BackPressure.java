package io.sierra.server.connection;

import io.netty.channel.Channel;
import io.sierra.storage.concurrent.OwnedBy;

/**
 * Suspends a connection's input while too many requests are in flight or too much output is unsent,
 * which bounds the memory per client. Input resumes only at lower thresholds, so that it resumes in
 * batches.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class BackPressure {
    private final FrontEndOptions options;
    private final Channel channel;
    private final ReplyQueue replies;
    private final MemoryBudget memory;
    private int inFlightRequests;
    private long inFlightBytes;
    private boolean isStalled;

    BackPressure(
            FrontEndOptions options, Channel channel, ReplyQueue replies, MemoryBudget memory) {
        this.options = options;
        this.channel = channel;
        this.replies = replies;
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
                inFlightRequests >= options.maxInFlight()
                        || inFlightBytes >= options.maxInFlightBytes()
                        || !channel.isWritable()
                        || (inFlightBytes > 0 && memory.isExceeded())
                        || replies.blockedBytes() >= options.outputHighBytes();
        return !isStalled;
    }

    /** Limits a closing connection, which discards requests but still answers WebSocket pings. */
    void limitOutputOnly() {
        isStalled = !channel.isWritable();
    }

    /** Ends a stall if in-flight requests and unsent output are low enough. */
    void tryResume() {
        if (isStalled
                && inFlightRequests <= options.maxInFlight() / 2
                && inFlightBytes <= options.maxInFlightBytes() / 2
                && channel.isWritable()
                && replies.blockedBytes() <= options.outputLowBytes()) {
            isStalled = false;
        }
    }
}
