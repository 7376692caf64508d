package io.sierra.consumers.streamgroups;

import io.sierra.server.state.StateMemoryBudget;
import java.util.concurrent.Semaphore;

/**
 * Divides the server's memory for long-lived state ({@link StateMemoryBudget}) among the streams
 * that have {@code XREADGROUP} consumer groups. Groups in memory can be reloaded from their stored
 * log, so a stream frees memory by evicting the groups of others. Thread-safe; no method blocks.
 *
 * <p>Each {@link Purpose} may fill a different part of the budget. Growth stops well before loading
 * does, so that state that has grown on this node can be loaded again in order to shrink it.
 */
final class StreamGroupMemoryBudget {
    private static final int PARTS = 16;

    private final StateMemoryBudget budget;
    private final Evictor evictor;
    private final Runnable removeFinishedWaiters;

    /** One permit for each stream with blocked consumers. They may use half of the budget. */
    private final Semaphore blockedStreams;

    /** Why a stream needs memory, which determines how much it gets and what it may evict. */
    enum Purpose {
        /** New pending entries. Evicts all but large state in recent use. */
        DELIVER(11),
        /** New groups and consumers, which may be needed to claim entries. Evicts the same. */
        CREATE(12),
        /** Statistics and checks. Evicts nothing. */
        OBSERVE(14),
        /** Stored state for a call. Evicts any state that is not in use right now. */
        LOAD(15),
        /** Like {@link #LOAD}, and also ends the wait of blocked consumers. */
        LOAD_URGENTLY(15),
        /** The thread of a stream. Evicts like {@link #LOAD}. */
        START(PARTS);

        /** How many sixteenths of the budget may be in use afterwards. */
        private final int parts;

        Purpose(int parts) {
            this.parts = parts;
        }
    }

    interface Evictor {
        /** Evicts what the purpose allows, until at most {@code usedBytes} are in use. */
        void evictDownTo(long usedBytes, Purpose purpose);
    }

    StreamGroupMemoryBudget(
            StateMemoryBudget budget, Evictor evictor, Runnable removeFinishedWaiters) {
        this.removeFinishedWaiters = removeFinishedWaiters;
        this.budget = budget;
        this.evictor = evictor;
        this.blockedStreams =
                new Semaphore(
                        Math.clamp(
                                budget.limitBytes() / 2 / GroupHeapEstimator.STREAM_BYTES,
                                1,
                                Integer.MAX_VALUE));
    }

    StateMemoryBudget budget() {
        return budget;
    }

    /** Returns a sixteenth of the budget. */
    long partBytes() {
        return budget.limitBytes() / PARTS;
    }

    long ceilingBytes(Purpose purpose) {
        return partBytes() * purpose.parts;
    }

    /** Reserves memory below the purpose's ceiling, which {@code exemptBytes} in use may exceed. */
    boolean tryReserve(long bytes, Purpose purpose, long exemptBytes) {
        long ceiling = ceilingBytes(purpose) + exemptBytes;
        if (budget.tryReserveWithin(bytes, ceiling)) {
            return true;
        }
        if (purpose == Purpose.OBSERVE) {
            return false;
        }
        // Eviction sorts all streams, so make room for later reservations too.
        evictor.evictDownTo(ceiling - bytes - partBytes(), purpose);
        if (budget.usedBytes() > ceiling - bytes) {
            budget.evictDownTo(ceiling - bytes);
        }
        return budget.tryReserveWithin(bytes, ceiling);
    }

    /** Returns true if one more stream may have blocked consumers, until {@link #onUnblocked}. */
    boolean tryBlock() {
        if (blockedStreams.tryAcquire()) {
            return true;
        }
        removeFinishedWaiters.run(); // streams otherwise notice them only at their next tick
        return blockedStreams.tryAcquire();
    }

    void onUnblocked() {
        blockedStreams.release();
    }

    String tooManyBlocked() {
        return budget.outOfMemoryError(
                "consumers that wait on so many streams",
                "block on fewer streams, or raise the limit");
    }
}
