package io.sierra.cluster.routing;

import io.sierra.storage.concurrent.Published;

/**
 * A numbered sequence of appends that one node sends to a partition's leader, which must process
 * them in order. The series ends at the first append that may be retried, so that no later append
 * overtakes it. Thread-safe.
 */
public final class OrderedAppendSeries {
    private static final long OPEN = Long.MAX_VALUE;

    private final long number;

    @Published private volatile long lastStep = OPEN;

    public OrderedAppendSeries(long number) {
        this.number = number;
    }

    /** Returns the number by which messages refer to this series. */
    public long seriesId() {
        return number;
    }

    /** Ends the series at the given step, unless it has ended at an earlier step. */
    public synchronized void endAt(long step) {
        lastStep = Math.min(lastStep, step);
    }

    public boolean hasEnded() {
        return lastStep != OPEN;
    }

    public boolean hasEndedBefore(long step) {
        return lastStep < step;
    }
}
