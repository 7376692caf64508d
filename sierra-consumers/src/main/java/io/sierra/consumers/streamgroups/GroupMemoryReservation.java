package io.sierra.consumers.streamgroups;

import io.sierra.consumers.streamgroups.StreamGroupMemoryBudget.Purpose;
import io.sierra.protocol.id.StreamId;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The memory that the consumer groups of one stream have reserved from the {@link
 * StreamGroupMemoryBudget}. A reservation only grows until {@link #settle}. All sizes are totals
 * for the stream. Not thread-safe.
 */
final class GroupMemoryReservation {
    /** A load waits for busy streams to become evictable, for this many pauses. */
    private static final int MAX_PAUSES = 200;

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long MAX_PAGE_BYTES = 1 << 20;

    /** The minimum number of entries that one event may deliver, however small the budget is. */
    private static final long MIN_BATCH_ENTRIES = 1024;

    private final StreamGroupMemoryBudget shared;
    private final StreamId stream;

    private long stateBytes;
    private long pageBytes;
    private Mode mode = Mode.LOAD;

    /** What {@link #require} does if the budget has no room. */
    enum Mode {
        /** Fails at once. */
        OBSERVE,
        /** Evicts other streams, and waits up to a second for those that are busy. */
        LOAD,
        /** Exceeds the budget, because a stored request of this node awaits its outcome. */
        COMMITTED
    }

    GroupMemoryReservation(StreamGroupMemoryBudget shared, StreamId stream) {
        this.shared = shared;
        this.stream = stream;
    }

    void setMode(Mode newMode) {
        mode = newMode;
    }

    /** Returns true if the state is worth a snapshot when it shrinks, and slow to load again. */
    boolean isLarge(long bytes) {
        return bytes > shared.partBytes();
    }

    /** Returns the size at which a page of the request log ends. */
    long maxPageBytes() {
        return Math.min(MAX_PAGE_BYTES, shared.partBytes());
    }

    /**
     * Returns how many entries one event may deliver. Nodes do not see each other's appends in
     * flight, so this bounds how far they can overshoot the budget together.
     */
    long maxBatchEntries() {
        return Math.max(
                MIN_BATCH_ENTRIES, shared.partBytes() * 3 / 2 / GroupHeapEstimator.PENDING_BYTES);
    }

    /** Reserves memory for state of this size; returns false if there is no room. */
    boolean tryReserve(long bytes, Purpose purpose) {
        if (bytes > stateBytes) {
            if (!canEverHold(bytes, purpose)
                    || !shared.tryReserve(bytes - stateBytes, purpose, pageBytes)) {
                return false;
            }
            stateBytes = bytes;
        }
        return true;
    }

    private boolean canEverHold(long bytes, Purpose purpose) {
        return bytes + GroupHeapEstimator.STREAM_BYTES <= shared.ceilingBytes(purpose);
    }

    /** Returns true if no eviction can make room for stored state of this size. */
    boolean isTooLarge(long bytes) {
        return !canEverHold(bytes, Purpose.LOAD);
    }

    /** Reserves up to {@code count} pending entries on top of {@code bytes}; returns how many. */
    long reserveEntries(long bytes, long count) {
        long granted = count;
        while (granted > 0
                && !tryReserve(
                        bytes + (granted * GroupHeapEstimator.PENDING_BYTES), Purpose.DELIVER)) {
            granted /= 2;
        }
        return granted;
    }

    /**
     * Reserves memory for stored state of this size.
     *
     * @throws StateMemoryExceededException if there is no room
     */
    void require(long bytes) {
        if (bytes > stateBytes && mode == Mode.COMMITTED) {
            shared.budget().forceReserve(bytes - stateBytes);
            stateBytes = bytes;
        }
        if (tryReserve(bytes, mode == Mode.OBSERVE ? Purpose.OBSERVE : Purpose.LOAD)) {
            return;
        }
        for (int i = 0; i < MAX_PAUSES && mode == Mode.LOAD && !isTooLarge(bytes); i++) {
            LockSupport.parkNanos(PAUSE_NANOS);
            if (tryReserve(bytes, i < MAX_PAUSES / 4 ? Purpose.LOAD : Purpose.LOAD_URGENTLY)) {
                return;
            }
        }
        throw cannotLoad(bytes);
    }

    /**
     * Counts a page of the request log, in place of the previous page, before it is copied.
     *
     * @throws StateMemoryExceededException if only a node with much more memory can have written
     *     the page
     */
    void requirePage(long bytes) {
        long limitBytes = shared.budget().limitBytes();
        if (bytes > limitBytes / 2 && mode != Mode.COMMITTED) {
            throw cannotLoad(limitBytes);
        }
        shared.budget().forceReserve(bytes - pageBytes);
        pageBytes = bytes;
    }

    /** Sets the reservation to the actual size of the state. */
    void settle(long bytes) {
        shared.budget().forceReserve(bytes - stateBytes - pageBytes);
        stateBytes = bytes;
        pageBytes = 0;
    }

    /** Returns the rejection of a request that adds {@code what}. */
    StateMemoryExceededException cannotAdd(String what) {
        return new StateMemoryExceededException(shared.budget().outOfMemoryError(what), stateBytes);
    }

    private StateMemoryExceededException cannotLoad(long bytes) {
        String remedy =
                isTooLarge(bytes)
                        ? "raise the limit, or delete all groups of the stream with XGROUP"
                                + " DESTROYALL"
                        : "other state is in use, try again";
        return new StateMemoryExceededException(
                shared.budget()
                        .outOfMemoryError("the consumer groups of '%s'".formatted(stream), remedy),
                bytes);
    }
}
