package io.sierra.cluster.internal;

import io.sierra.storage.concurrent.Published;

/**
 * A run of appends that one node sends, in order, to the leader of one partition. The series ends
 * at the first append that may be sent again. Thread-safe.
 */
public final class AppendSeries {
    private static final long OPEN = Long.MAX_VALUE;

    private final long number;

    @Published private volatile long lastStep = OPEN;

    public AppendSeries(long number) {
        this.number = number;
    }

    /** Returns the number by which messages refer to this series. */
    public long number() {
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
