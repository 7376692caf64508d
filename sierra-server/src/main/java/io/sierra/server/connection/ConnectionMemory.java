package io.sierra.server.connection;

import static io.sierra.server.connection.MemoryBudget.ALWAYS_ALLOWED_BYTES;

import io.netty.channel.Channel;
import io.sierra.server.resp.ErrorReplies;
import io.sierra.storage.concurrent.OwnedBy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports the memory of one connection to the {@link MemoryBudget}, and frees what waits for the
 * client when other clients need it. Unfinished requests are rejected. A connection is closed only
 * if its client does not read, because no error can reach that client.
 */
@OwnedBy(OwnedBy.Role.EVENT_LOOP)
final class ConnectionMemory implements StalledClientMonitor.Client {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionMemory.class);

    private final Channel channel;
    private final MemoryBudget budget;
    private final MemoryBudget.ConnectionUsage usage;
    private final RequestReader input;
    private final OutputBufferMonitor output;
    private final CommandMemory commands;
    private final Runnable resumeSoon;
    private final StalledClientMonitor stallMonitor;

    private long lastUnreadBytes;

    ConnectionMemory(
            Channel channel,
            MemoryBudget budget,
            MemoryBudget.ConnectionUsage usage,
            RequestReader input,
            OutputBufferMonitor output,
            CommandMemory commands,
            Runnable resumeSoon) {
        this.channel = channel;
        this.budget = budget;
        this.usage = usage;
        this.input = input;
        this.output = output;
        this.commands = commands;
        this.resumeSoon = resumeSoon;
        this.stallMonitor = new StalledClientMonitor(this, budget, channel::eventLoop);
    }

    /** Reports the connection's memory, including the bytes in flight and its unsent pushes. */
    void update(long inFlightBytes, long pushedBytes) {
        long requests =
                input.heldBytes() + (commands.hasDeferredRequest() ? input.takenBytes() : 0);
        long replies = output.replyBytes() + pushedBytes;
        usage.hold(requests + inFlightBytes + replies + commands.heldBytes());

        // Some replies cannot be rejected, such as those of polls that were already waiting.
        long unreadBytes = output.unreadBytes();
        boolean hasGrown = unreadBytes > Math.max(lastUnreadBytes, ALWAYS_ALLOWED_BYTES);
        lastUnreadBytes = unreadBytes;
        if (hasGrown && budget.isOverdrawn()) {
            closeForUnreadReplies();
        } else {
            stallMonitor.watch();
            output.awaitBacklog();
        }
    }

    /** Limits the input that Netty reads regardless of back-pressure when a client half-closes. */
    void onInputEnded() {
        if (input.lengthBytes() > ALWAYS_ALLOWED_BYTES && budget.isOverdrawn()) {
            input.rejectRest(ErrorReplies.of(budget.memoryFullFailure()));
        }
    }

    void release() {
        stallMonitor.stop();
        usage.hold(0);
    }

    @Override
    public long bytesBlockedOnClient() {
        return unreadBytes() + partialRequestBytes() + transactionBytes();
    }

    @Override
    public long transferredBytes() {
        return input.receivedBytes() + output.sentBytes();
    }

    @Override
    public void reclaimMemory() {
        if (unreadBytes() > 0) {
            closeForUnreadReplies();
            return;
        }
        if (partialRequestBytes() > 0) {
            input.rejectPartialRequest();
        }
        if (transactionBytes() > 0) {
            commands.abortTransaction(budget.memoryFullFailure());
        }
    }

    @Override
    public void resume() {
        resumeSoon.run();
    }

    private long unreadBytes() {
        return unlessAlwaysAllowed(output.unreadBytes());
    }

    private long partialRequestBytes() {
        return unlessAlwaysAllowed(input.partialRequestBytes());
    }

    private long transactionBytes() {
        return unlessAlwaysAllowed(commands.transactionBytes());
    }

    private static long unlessAlwaysAllowed(long lengthBytes) {
        return lengthBytes > ALWAYS_ALLOWED_BYTES ? lengthBytes : 0;
    }

    @SuppressWarnings("FutureReturnValueIgnored") // a failure to close needs no handling
    private void closeForUnreadReplies() {
        LOG.debug(
                "closing the connection from {}: its unread replies hold memory that other clients"
                        + " need",
                channel.remoteAddress());
        channel.close();
    }
}
