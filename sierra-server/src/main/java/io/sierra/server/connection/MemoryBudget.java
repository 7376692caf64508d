package io.sierra.server.connection;

import io.sierra.protocol.internal.Internal;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.internal.StateBudget;
import io.sierra.server.resp.RequestMemory;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * The memory limit that all connections share, for partial requests, unsent replies and pushes,
 * in-flight appends, and channel names. Per-connection limits alone cannot bound the memory of
 * thousands of connections. Memory that the {@link StateBudget} holds counts against the same
 * limit.
 *
 * <p>When the budget is exhausted, requests that need more memory are rejected, and connections
 * whose unsent replies keep growing are closed. Small requests are exempt, so that operators can
 * still query the server's status.
 */
public final class MemoryBudget {
    /** Memory that a connection may always use: enough for an ordinary command and its reply. */
    static final int ALWAYS_ALLOWED_BYTES = 16 << 10;

    /** Metadata and payloads of at least this size are streamed from storage instead of copied. */
    private static final int STREAMING_THRESHOLD_BYTES = 1 << 20;

    private static final int LOW_MEMORY_STREAMING_THRESHOLD_BYTES = 128 << 10;

    /** Results queued for the event loops may use at most 1/4 of the memory limit. */
    private static final int QUEUED_FRACTION = 4;

    private static final long PAUSE_NANOS = 50_000;

    private final long limitBytes;
    private final StateBudget state;
    private final AtomicLong held = new AtomicLong();

    /** Bytes of replies and pushes that are queued for an event loop. */
    private final AtomicLong queuedBytes = new AtomicLong();

    MemoryBudget(long limitBytes, StateBudget state) {
        this.limitBytes = limitBytes;
        this.state = state;
    }

    long heldBytes() {
        return held.get() + state.usedBytes();
    }

    /** Returns the limit for connections, which is never less than half of the whole limit. */
    private long connectionLimitBytes() {
        return limitBytes - Math.min(state.usedBytes(), state.limitBytes());
    }

    public boolean isExceeded() {
        return held.get() > connectionLimitBytes();
    }

    /** Returns true if over half the budget is used, so that deferrable work should wait. */
    boolean isLow() {
        return held.get() > connectionLimitBytes() / 2;
    }

    /**
     * Returns true if optional work may hold more memory, which is within an eighth of the budget.
     */
    @Internal
    public boolean hasSpare(long lengthBytes) {
        return held.get() + lengthBytes <= connectionLimitBytes() / 8;
    }

    /** Returns the size from which metadata and payloads are streamed instead of copied. */
    public int longReplyBytes() {
        return isLow() ? LOW_MEMORY_STREAMING_THRESHOLD_BYTES : STREAMING_THRESHOLD_BYTES;
    }

    /**
     * Blocks until the event loops have drained enough queued results. Callers must first flush
     * their own results. Event loops never wait for callers, so this cannot deadlock.
     */
    public void awaitRoom() {
        while (!hasRoom()) {
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    boolean hasRoom() {
        return queuedBytes.get() <= limitBytes / QUEUED_FRACTION;
    }

    /** Adds bytes queued for an event loop. Negative when the event loop has drained them. */
    void addQueuedBytes(long lengthBytes) {
        queuedBytes.addAndGet(lengthBytes);
    }

    /** Unblocks all waiting threads, because the event loops are stopping. */
    void close() {
        queuedBytes.set(Long.MIN_VALUE / 2); // no later result can use up this much room
    }

    /** Returns the failure for a request that is rejected for lack of memory. */
    public Failure full() {
        return new Failure.MemoryFull(/* neededBytes= */ 0, limitBytes);
    }

    ConnectionUsage newConnectionUsage() {
        return new ConnectionUsage();
    }

    private boolean tryTake(long lengthBytes) {
        long now = held.get();
        while (now + lengthBytes <= connectionLimitBytes()) {
            if (held.compareAndSet(now, now + lengthBytes)) {
                return true;
            }
            now = held.get();
        }
        return false;
    }

    /** One connection's usage of the budget. Confined to the connection's event loop. */
    final class ConnectionUsage implements RequestMemory {
        private long client;
        private long other;

        /**
         * Updates the connection's usage, and returns true if the connection must be closed.
         *
         * @param clientBytes memory that only the client can free, by finishing a request or
         *     reading
         * @param otherBytes memory that the server frees by itself, or that has its own bound
         */
        boolean hold(long clientBytes, long otherBytes) {
            long change = clientBytes + otherBytes - client - other;
            boolean asksForMore = clientBytes > client && clientBytes > ALWAYS_ALLOWED_BYTES;
            client = clientBytes;
            other = otherBytes;
            long now = change == 0 ? held.get() : held.addAndGet(change);
            return asksForMore && now > connectionLimitBytes();
        }

        /** Reserves memory until the next {@link #hold} reports the actual usage. */
        @Override
        public boolean tryTake(long lengthBytes) {
            boolean isTaken = MemoryBudget.this.tryTake(lengthBytes);
            client += isTaken ? lengthBytes : 0;
            return isTaken;
        }

        @Override
        public long limitBytes() {
            return limitBytes;
        }

        void release() {
            hold(0, 0);
        }
    }
}
