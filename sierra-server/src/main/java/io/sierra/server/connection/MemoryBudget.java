package io.sierra.server.connection;

import io.sierra.protocol.reply.Failure;
import io.sierra.server.resp.RequestMemory;
import io.sierra.storage.concurrent.Published;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Memory that the connections together may hold: incomplete requests, unread replies, pushes on
 * their way, events that are being appended, and names of channels. Limits of a single connection
 * do not bound the memory of thousands.
 *
 * <p>When it is used up, requests that need more are refused, and connections with unread replies
 * are closed when they ask for more. Small ones are left alone, so the server can still be asked
 * for its status.
 */
public final class MemoryBudget {
    /** Memory that a connection may always hold: an ordinary command and its reply. */
    static final int ALWAYS_ALLOWED_BYTES = 16 << 10;

    /** Length from which metadata and payloads in replies are read while they are sent. */
    private static final int LONG_REPLY_BYTES = 1 << 20;

    /** The same while memory is short. */
    private static final int SHORT_REPLY_BYTES = 128 << 10;

    /** Divisor of the limit, for results that do not count for their connection yet. */
    private static final int UNDER_WAY_PART = 4;

    private static final long PAUSE_NANOS = 50_000;

    private final long limitBytes;
    private final AtomicLong held = new AtomicLong();

    /** Replies and pushes that other threads have made and no event loop has taken over. */
    private final AtomicLong underWay = new AtomicLong();

    @Published private volatile boolean closed;

    MemoryBudget(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    /** Bytes that are held now. */
    long heldBytes() {
        return held.get();
    }

    /** Whether more is held than should be. */
    public boolean isExceeded() {
        return held.get() > limitBytes;
    }

    /** Whether work that can wait should wait: the rest is for work that cannot. */
    boolean isShort() {
        return held.get() > limitBytes / 2;
    }

    /** Length of metadata and payloads from which on a reply does not copy them. */
    public int longReplyBytes() {
        return isShort() ? SHORT_REPLY_BYTES : LONG_REPLY_BYTES;
    }

    /**
     * Waits until the event loops have taken over enough of the results for them. They never wait
     * for the callers, which must have handed on all results that they have.
     */
    public void awaitRoom() {
        while (!hasRoom()) {
            LockSupport.parkNanos(PAUSE_NANOS);
        }
    }

    /** Whether {@link #awaitRoom} would not wait. */
    boolean hasRoom() {
        return underWay.get() <= limitBytes / UNDER_WAY_PART || closed;
    }

    /** Adds bytes that were made for an event loop; negative if it has taken them over. */
    void addUnderWay(long lengthBytes) {
        underWay.addAndGet(lengthBytes);
    }

    /** Ends all waits, since nobody takes anything over any more. */
    void close() {
        closed = true;
    }

    /** Failure of a request for which no memory is left. */
    public Failure full() {
        return new Failure.MemoryFull(/* neededBytes= */ 0, limitBytes);
    }

    /** The share of a new connection. */
    Share newShare() {
        return new Share();
    }

    private boolean tryTake(long lengthBytes) {
        long now = held.get();
        while (now + lengthBytes <= limitBytes) {
            if (held.compareAndSet(now, now + lengthBytes)) {
                return true;
            }
            now = held.get();
        }
        return false;
    }

    /** Memory that one connection holds. Used by its event loop. */
    final class Share implements RequestMemory {
        private long client;
        private long other;

        /**
         * Updates the memory that the connection holds.
         *
         * @param clientBytes memory that only the client can free: by sending more or by reading
         * @param otherBytes memory that is freed by itself or is bounded otherwise
         * @return whether the connection has to be closed
         */
        boolean hold(long clientBytes, long otherBytes) {
            long change = clientBytes + otherBytes - client - other;
            boolean asksForMore = clientBytes > client && clientBytes > ALWAYS_ALLOWED_BYTES;
            client = clientBytes;
            other = otherBytes;
            long now = change == 0 ? held.get() : held.addAndGet(change);
            return asksForMore && now > limitBytes;
        }

        /** Takes memory, which counts until the next {@link #hold} tells what is left of it. */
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

        /** Frees all memory of a connection that is gone. */
        void release() {
            hold(0, 0);
        }
    }
}
