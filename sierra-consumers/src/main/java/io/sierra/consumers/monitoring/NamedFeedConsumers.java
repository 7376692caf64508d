package io.sierra.consumers.monitoring;

import io.sierra.server.state.StateMemoryBudget;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.concurrent.TimeUnit;

/**
 * Keeps the latest status of each feed consumer that polls this node under a name ({@code EFEED …
 * NAME}). The status only serves monitoring, so a lack of memory evicts the least recently active
 * consumer instead of failing a poll. Thread-safe.
 */
public final class NamedFeedConsumers {
    static final int MAX_POLLERS = 10_000;
    static final long EXPIRY_NANOS = TimeUnit.MINUTES.toNanos(10);

    /** An entry with the longest name, without its positions. */
    private static final int ENTRY_BYTES = 1 << 10;

    private final StateMemoryBudget budget;

    /** By name, least recently active first. */
    private final SequencedMap<String, FeedConsumerStatus> pollers = new LinkedHashMap<>();

    NamedFeedConsumers(StateMemoryBudget budget) {
        this.budget = budget;
    }

    /** Stores a status, whose {@code sent} counts only the events since the previous status. */
    public synchronized void update(FeedConsumerStatus status) {
        FeedConsumerStatus previous = pollers.remove(status.name());
        if (previous == null && !reserve(sizeOf(status))) {
            return;
        }
        pollers.put(status.name(), previous == null ? status : status.plusSent(previous.sent()));
    }

    private boolean reserve(long bytes) {
        while (pollers.size() >= MAX_POLLERS
                || !budget.tryReserveWithin(bytes, budget.limitBytes())) {
            if (pollers.isEmpty()) {
                return false;
            }
            evictEldest();
        }
        return true;
    }

    private void evictEldest() {
        budget.release(sizeOf(Objects.requireNonNull(pollers.pollFirstEntry()).getValue()));
    }

    private static long sizeOf(FeedConsumerStatus status) {
        return ENTRY_BYTES + (long) Long.BYTES * status.next().length;
    }

    /** Evicts pollers until the budget's usage is at most {@code usedBytes}, if possible. */
    synchronized void evictDownTo(long usedBytes) {
        while (!pollers.isEmpty() && budget.usedBytes() > usedBytes) {
            evictEldest();
        }
    }

    /** Removes the pollers that have been idle for too long, and returns the others. */
    synchronized List<FeedConsumerStatus> active(long nowNanos) {
        for (FeedConsumerStatus status : List.copyOf(pollers.values())) {
            if (status.idleNanos(nowNanos) >= EXPIRY_NANOS) {
                pollers.remove(status.name());
                budget.release(sizeOf(status));
            }
        }
        return List.copyOf(pollers.values());
    }
}
