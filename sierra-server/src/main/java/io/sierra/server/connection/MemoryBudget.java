package io.sierra.server.connection;

import io.sierra.cluster.routing.AppendMemory;
import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.RequestMemoryBudget;
import io.sierra.server.state.StateMemoryBudget;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * The memory limit that all connections share, for partial requests, unsent replies and pushes,
 * in-flight appends, and channel names. Per-connection limits alone cannot bound the memory of
 * thousands of connections. Memory that the {@link StateMemoryBudget} holds counts against the same
 * limit.
 *
 * <p>The more a client asks for, the sooner it is paused or rejected, so that the clients that
 * cause an overload leave memory for the others. See {@link Level}.
 */
public final class MemoryBudget {
    /** Memory that a connection may always use: enough for an ordinary command and its reply. */
    static final int ALWAYS_ALLOWED_BYTES = 16 << 10;

    /** A request, transaction or pipeline above this size is large. */
    static final int LARGE_BYTES = 256 << 10;

    /** The levels of memory use, each with what happens above it. */
    private enum Level {
        /** No optional work starts. Below it, one request or reply may use the whole budget. */
        BUSY(1),
        /** Large pipelines pause, and replies and pushes are sent in smaller pieces. */
        LOW(4),
        /** Large requests are rejected, and connections with unread replies pause. */
        SHORT(6),
        /** Reads with long replies are rejected, and small pipelines pause. */
        NEARLY_FULL(7),
        /** Only requests of at most {@link #ALWAYS_ALLOWED_BYTES} run, one at a time. */
        FULL(8),
        /** Memory that could not be refused is freed by closing connections. */
        OVERDRAWN(10);

        private final int eighths;

        Level(int eighths) {
            this.eighths = eighths;
        }
    }

    /** Metadata and payloads of at least this size are streamed from storage instead of copied. */
    private static final int STREAMING_THRESHOLD_BYTES = 1 << 20;

    private static final int LOW_MEMORY_STREAMING_THRESHOLD_BYTES = 128 << 10;

    /** Results queued for the event loops may use at most 1/4 of the memory limit. */
    private static final int QUEUED_FRACTION = 4;

    private static final long PAUSE_NANOS = 50_000;

    private final long limitBytes;
    private final StateMemoryBudget state;
    private final AtomicLong held = new AtomicLong();

    /** Bytes of replies and pushes that are queued for an event loop. */
    private final AtomicLong queuedBytes = new AtomicLong();

    /** The part of {@link #held} that waits for stalled clients. */
    private final AtomicLong stalledBytes = new AtomicLong();

    /** The connections that hold memory for a large request. */
    private final AtomicInteger largeSenders = new AtomicInteger();

    private final AtomicLong rejections = new AtomicLong();

    MemoryBudget(long limitBytes, StateMemoryBudget state) {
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

    private long bytesAt(Level level) {
        return connectionLimitBytes() * level.eighths / 8;
    }

    private boolean isAbove(Level level) {
        return held.get() > bytesAt(level);
    }

    /** Returns true if over half the budget is used, so that deferrable work should wait. */
    boolean isLow() {
        return isAbove(Level.LOW);
    }

    /** Returns true if a connection with unread replies must not ask for more. */
    boolean isShort() {
        return isAbove(Level.SHORT);
    }

    /** Returns true if the remaining memory is reserved for small requests. */
    public boolean isNearlyFull() {
        return isAbove(Level.NEARLY_FULL);
    }

    boolean isOverdrawn() {
        return isAbove(Level.OVERDRAWN);
    }

    /**
     * Returns true if optional work may hold more memory, which is within an eighth of the budget.
     */
    public boolean hasSpareCapacity(long lengthBytes) {
        return held.get() + lengthBytes <= bytesAt(Level.BUSY);
    }

    /** Returns true if a connection with this much in flight may start another request. */
    boolean admitsPipeline(long inFlightBytes) {
        if (inFlightBytes > LARGE_BYTES) {
            return !isLow();
        }
        if (inFlightBytes > ALWAYS_ALLOWED_BYTES) {
            return !isNearlyFull();
        }
        return inFlightBytes == 0 || !isAbove(Level.FULL);
    }

    /** Returns the memory for replies that are read ahead of the client. May be negative. */
    long readAheadBytes() {
        return bytesAt(Level.SHORT) - held.get() - queuedBytes.get();
    }

    /** Returns true if an encoded reply may be sent. Otherwise its read must be rejected. */
    boolean admitsReply(long lengthBytes) {
        if (lengthBytes <= ALWAYS_ALLOWED_BYTES) {
            return true;
        }
        long used = held.get() + queuedBytes.get();
        if (used <= bytesAt(Level.BUSY) || used + lengthBytes <= bytesAt(Level.NEARLY_FULL)) {
            return true;
        }
        rejections.incrementAndGet();
        return false;
    }

    /** Returns the number of requests that have been rejected because others held the memory. */
    long rejections() {
        return rejections.get();
    }

    /** Adds memory that waits for a stalled client. Negative when it no longer does. */
    void addStalledBytes(long lengthBytes) {
        stalledBytes.addAndGet(lengthBytes);
    }

    /** Returns true if stalled clients together hold enough memory to matter. */
    boolean hasMuchStalled() {
        return stalledBytes.get() > bytesAt(Level.BUSY);
    }

    /** Returns the size from which metadata and payloads are streamed instead of copied. */
    public int streamingThresholdBytes() {
        return isLow() ? LOW_MEMORY_STREAMING_THRESHOLD_BYTES : STREAMING_THRESHOLD_BYTES;
    }

    /**
     * Blocks until the event loops have drained enough queued results. Callers must first flush
     * their own results. Event loops never wait for callers, so this cannot deadlock.
     */
    public void awaitCapacity() {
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

    public Failure memoryFullFailure() {
        return new Failure.MemoryFull(/* neededBytes= */ 0, limitBytes);
    }

    ConnectionUsage newConnectionUsage() {
        return new ConnectionUsage();
    }

    AppendMemory forwardedAppends() {
        return new ForwardedAppendUsage();
    }

    /** Returns the level up to which a request may take memory. */
    private Level levelFor(long requestBytes, long ownBytes, boolean isLargeSender) {
        // The only large request has not caused the overload, which may come from slow readers.
        boolean isAlone =
                held.get() - ownBytes <= bytesAt(Level.BUSY)
                        || largeSenders.get() == (isLargeSender ? 1 : 0);
        return requestBytes > LARGE_BYTES && !isAlone ? Level.SHORT : Level.FULL;
    }

    private boolean tryTake(long lengthBytes, Level level) {
        long now = held.get();
        while (now + lengthBytes <= bytesAt(level)) {
            if (held.compareAndSet(now, now + lengthBytes)) {
                return true;
            }
            now = held.get();
        }
        return false;
    }

    /** Treats each append that another node forwards like the request of one more connection. */
    private final class ForwardedAppendUsage implements AppendMemory {
        @Override
        public @Nullable Failure tryReserve(long lengthBytes) {
            Level level =
                    lengthBytes <= ALWAYS_ALLOWED_BYTES
                            ? Level.OVERDRAWN
                            : levelFor(lengthBytes, /* ownBytes= */ 0, /* isLargeSender= */ false);
            if (!tryTake(lengthBytes, level)) {
                if (lengthBytes <= limitBytes) {
                    rejections.incrementAndGet();
                }
                return new Failure.MemoryFull(lengthBytes, limitBytes);
            }
            if (lengthBytes > LARGE_BYTES) {
                largeSenders.incrementAndGet();
            }
            return null;
        }

        @Override
        public void release(long lengthBytes) {
            held.addAndGet(-lengthBytes);
            if (lengthBytes > LARGE_BYTES) {
                largeSenders.decrementAndGet();
            }
        }
    }

    /** One connection's usage of the budget. Confined to the connection's event loop. */
    final class ConnectionUsage implements RequestMemoryBudget {
        private long ownBytes;
        private boolean isLargeSender;

        /** Reports all memory that the connection holds, which replaces its reservations. */
        void hold(long lengthBytes) {
            if (lengthBytes != ownBytes) {
                held.addAndGet(lengthBytes - ownBytes);
                ownBytes = lengthBytes;
            }
            if (isLargeSender && lengthBytes <= ALWAYS_ALLOWED_BYTES) {
                isLargeSender = false;
                largeSenders.decrementAndGet();
            }
        }

        /** Reserves memory until the next {@link #hold} reports the actual usage. */
        @Override
        public boolean tryReserve(long moreBytes, long requestBytes) {
            Level level = levelFor(requestBytes, ownBytes, isLargeSender);
            if (MemoryBudget.this.tryTake(moreBytes, level)) {
                ownBytes += moreBytes;
                if (requestBytes > LARGE_BYTES && !isLargeSender) {
                    isLargeSender = true;
                    largeSenders.incrementAndGet();
                }
                return true;
            }
            if (requestBytes <= limitBytes) {
                rejections.incrementAndGet();
            }
            return false;
        }

        @Override
        public long limitBytes() {
            return limitBytes;
        }
    }
}
